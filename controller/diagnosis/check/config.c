/* The configuration of topics and brokers (LogConfig, DynamicBrokerConfig). */
#include "controller/diagnosis/check/entity.h"

#include <string.h>
#include "controller/diagnosis/check/topic.h"
#include "controller/config/dynamic_broker.h"
#include "controller/config/java_text.h"
#include "controller/config/value.h"
#include "fs/tree/path.h"

/* ---- topics ---- */

static bool topic_exists(const struct check *c, const char *name)
{
    g_autofree char *path = path_join("/brokers/topics", name);
    return mirror_exists(c->tree, path);
}

static bool topic_is_gone(struct look *l)
{
    const struct entity *e = l->thing;
    if (l->check->incomplete || !e->config || !e->config->child || topic_exists(l->check, e->name))
        return false;
    if (g_hash_table_contains(l->check->removed, e->name)) { /* Otherwise it may be meant for a new topic. */
        path_fact(l, "config", l->path);
        add_step(l, STEP_COPY, -1, "{config}");
        add_step(l, STEP_WRITE, -1, "rm -f {config}");
    }
    return true;
}

static const struct rule topics[] = {
        {"topic-config-orphan", CHECK_NOTE, COST_SETTINGS, topic_is_gone,
                "the topic of this config does not exist; a new topic of this name keeps the config, unless it is "
                "created with its own or by a CreateTopics request. A migration drops the config",
                .cures = {"# save the config if you still need it: cat {file}\n"
                          "# unless it is meant for a new topic, remove it: {rm} {node}\n"}},
};

static const struct config_def *topic_def(const struct look *l)
{
    return config_def_find(config_release(&l->check->at_start)->topic, ((const struct setting *)l->thing)->key);
}

static bool kafka_refuses(struct look *l)
{
    const struct setting *s = l->thing;
    g_autofree char *why = NULL;
    return config_value_parse(topic_def(l), s->value, NULL, &why) < 0 && fact(l, "reason", "%s", why) &&
           phrase(l, "release", config_release(&l->check->at_start)->name) && give_setting(l, false);
}

static bool throttle_is_invalid(struct look *l)
{
    const struct config_def *def = topic_def(l);
    return def && def->rule == RULE_THROTTLED_REPLICAS && kafka_refuses(l);
}

/* Brokers read the other settings of those topics only that there are. */
static bool value_is_invalid(struct look *l)
{
    const struct setting *s = l->thing;
    return topic_def(l) && kafka_refuses(l) && topic_exists(l->check, s->entity->name);
}

static bool cleanup_is_invalid(struct look *l)
{
    return strcmp(((const struct setting *)l->thing)->key, "cleanup.policy") == 0 && value_is_invalid(l);
}

static bool number_is_out_of_range(struct look *l)
{
    int64_t number;
    return java_parse_long(((const struct setting *)l->thing)->value, &number) && value_is_invalid(l);
}

/* KRaft controllers decrypt what has the name of a password, wherever it stands. */
static bool is_password_key(const struct dialect *d, const char *key)
{
    const struct config_table *table = config_release(d)->broker;
    for (size_t i = 0; i < table->n; i++) {
        const struct config_def *def = &table->defs[i];
        if (def->type == TYPE_PASSWORD && def->update != UPDATE_READ_ONLY && g_str_has_suffix(key, def->name))
            return true;
    }
    return false;
}

static bool password_is_plain(struct look *l)
{
    const struct setting *s = l->thing;
    return is_password_key(&l->check->at_start, s->key) && !dynamic_broker_password_encoded(s->value) &&
           give_setting(l, false);
}

static bool is_true(const char *value)
{
    return value && g_ascii_strcasecmp(value, "true") == 0;
}

static bool is_remote(struct look *l)
{
    const struct setting *s = l->thing;
    return strcmp(s->key, "remote.storage.enable") == 0 && is_true(s->value) && topic_exists(l->check, s->entity->name);
}

static bool is_remote_without_storage(struct look *l)
{
    const GPtrArray *brokers = l->check->settings;
    for (guint i = 0; is_remote(l) && brokers && i < brokers->len; i++) {
        const struct check_broker *b = brokers->pdata[i];
        if (!is_true(broker_config_value(b->config, "remote.log.storage.system.enable")))
            return fact(l, "properties", "%s", b->config->file);
    }
    return false;
}

static bool throttle_is_left(struct look *l)
{
    const struct setting *s = l->thing;
    const struct config_def *def = topic_def(l);
    return def && def->rule == RULE_THROTTLED_REPLICAS && *s->value && !l->check->reassigning && give_setting(l, false);
}

#define ENDS "; " BROKERS_FAIL
/* A KRaft controller has accepted the value, so its Kafka version may have other limits. */
#define REFUSED_BY_RELEASE .kraft = {.level = CHECK_NOTE, .words = "Kafka {release} would reject this value: {reason}"}
#define WHICH_VALUE                                                                                                    \
    "# fill in the intended VALUE. If you remove the key instead, the default applies and may delete messages\n"       \
    "echo {key}=VALUE >> {file}\n"
#define PLAIN_PASSWORD                                                                                                 \
    password_is_plain, "{key} is an unencrypted password; " MIGRATION_CRASHES,                                         \
            .cures = {"# save the password elsewhere, remove it here, and set it again after the migration:\n"         \
                      "# echo -{key} >> {file}\n"}

static const struct rule topic_settings[] = {
        {"topic-config-throttle-bad", CHECK_ERROR, COST_BROKERS, throttle_is_invalid,
                "Kafka rejects the list of throttled replicas ({reason})" ENDS, .cures = {"echo -{key} >> {file}\n"},
                REFUSED_BY_RELEASE},
        {"topic-config-cleanup", CHECK_ERROR, COST_BROKERS, cleanup_is_invalid,
                "Kafka rejects the cleanup policy ({reason})" ENDS, .cures = {WHICH_VALUE}, REFUSED_BY_RELEASE},
        {"topic-config-out-of-range", CHECK_ERROR, COST_BROKERS, number_is_out_of_range,
                "Kafka rejects a number in the topic config ({reason})" ENDS, .cures = {WHICH_VALUE},
                REFUSED_BY_RELEASE},
        {"topic-config-bad-value", CHECK_ERROR, COST_BROKERS, value_is_invalid,
                "Kafka rejects a value in the topic config ({reason})" ENDS, .cures = {WHICH_VALUE},
                REFUSED_BY_RELEASE},
        {"topic-config-password", CHECK_KRAFT, COST_HEADLESS, PLAIN_PASSWORD},
        {"topic-config-remote", CHECK_ERROR, COST_BROKERS, is_remote_without_storage,
                "the topic uses remote storage, but {properties} does not enable it" ENDS,
                .cures = {"# set remote.log.storage.system.enable=true on that broker, or the messages in remote "
                          "storage are unreachable\n"},
                .admin_api = true,
                .kraft = {CHECK_NOTE, "the topic uses remote storage, but {properties} does not show it as enabled",
                        {"# every broker needs remote.log.storage.system.enable=true\n"}}},
        {"topic-config-remote", CHECK_NOTE, COST_NOTHING, is_remote,
                NOTE_EVERYWHERE("the topic uses remote storage; brokers without remote.log.storage.system.enable=true "
                                "do not start"),
                .cures = {NULL}},
        {"topic-config-throttle-left", CHECK_NOTE, COST_NOTHING, throttle_is_left,
                NOTE_EVERYWHERE(
                        "{key} is still set, although no reassignment is in progress; the replicas stay throttled"),
                .cures = {"# echo -{key} >> {file}\n"}},
};

/* ---- brokers ---- */

static bool broker_name(const struct look *l, int32_t *ret)
{
    const struct entity *e = l->thing;
    *ret = -1;
    return strcmp(e->name, ENTITY_DEFAULT) == 0 || read_int(e->name, ret);
}

static bool is_no_broker(struct look *l)
{
    const struct entity *e = l->thing;
    int32_t id;
    return e->config && e->config->child && !broker_name(l, &id);
}

static bool is_no_broker_and_empty(struct look *l)
{
    int32_t id;
    return !broker_name(l, &id);
}

static bool broker_has_retired(struct look *l)
{
    const struct entity *e = l->thing;
    int32_t id;
    g_autofree char *registration = g_strconcat("/kraft/brokers/", e->name, NULL);
    if (l->check->dialect.kraft && mirror_exists(l->check->tree, registration)) /* broker-fenced-unused reports it. */
        return false;
    return e->config && e->config->child && broker_name(l, &id) && id >= 0 && !is_live(l->check, id) &&
           !l->check->unlisted && !g_hash_table_contains(l->check->hosts, GINT_TO_POINTER(id)) && wait_for(l, e->name);
}

#define NO_BROKER "is neither a broker id nor <default>; " BROKERS_FAIL ", and " MIGRATION_CRASHES

static const struct rule brokers[] = {
        {"broker-config-name", CHECK_ERROR, COST_HEADLESS, is_no_broker, "the name of this config, {name}, " NO_BROKER,
                .cures = {"# no broker uses this config. Save its contents elsewhere, then: {rm} {node}\n"}},
        {"broker-config-name-empty", CHECK_ERROR, COST_HEADLESS, is_no_broker_and_empty,
                "the name of this empty config, {name}, " NO_BROKER, .cures = {"{rm} {node}\n"}},
        {"broker-config-retired", CHECK_NOTE, COST_NOTHING, broker_has_retired,
                NOTE_EVERYWHERE(
                        "broker {name} is not registered and has no replicas; unless it returns, this config is "
                        "left over from a removed broker"),
                .cures = {NULL}},
};

static bool password_is_encoded(struct look *l)
{
    const struct setting *s = l->thing;
    return is_password_key(&l->check->at_start, s->key) && give_setting(l, false);
}

static bool is_ignored(struct look *l)
{
    const struct setting *s = l->thing;
    const struct config_def *def = config_def_broker(&l->check->at_start, s->key);
    bool per_broker = strcmp(s->entity->name, ENTITY_DEFAULT) != 0;
    const char *reason = NULL;
    g_autofree char *why = NULL;
    if (dynamic_broker_key_allowed(&l->check->at_start, s->key, per_broker, &reason) &&
            (!def || dynamic_broker_parse_value(s->key, def, s->value, NULL, &why) == 0))
        return false;
    return give_setting(l, false) &&
           (reason ? fact(l, "reason", "%s %s", s->key, reason) : fact(l, "reason", "%s", why));
}

static bool rate_is_left(struct look *l)
{
    const struct setting *s = l->thing;
    return config_def_find(&config_table_quota_broker, s->key) && !l->check->reassigning && give_setting(l, true);
}

static const struct rule broker_settings[] = {
        {"broker-config-password-plain", CHECK_KRAFT, COST_HEADLESS, PLAIN_PASSWORD},
        {"broker-config-password-no-secret", CHECK_NOTE, COST_SETTINGS, password_is_encoded,
                "{key} is encrypted; without the password.encoder.secret of the brokers, a KRaft controller crashes "
                "during a migration or uses the encrypted text as the password",
                .cures = {NULL}},
        {"broker-config-bad-value", CHECK_NOTE, COST_NOTHING, is_ignored, "brokers ignore this setting: {reason}",
                .cures = {"# echo -{key} >> {file}\n"}},
        {"broker-config-throttle-left", CHECK_NOTE, COST_NOTHING, rate_is_left,
                NOTE_EVERYWHERE("the throttle {key}={value} is still set, although no reassignment is in progress"),
                .cures = {"# echo -{key} >> {file}\n"}},
};

void check_configs(struct check *c)
{
    g_autoptr(GPtrArray) names = check_children(c, "/config/topics");
    for (guint i = 0; i < names->len; i++)
        check_entity(
                c, ENTITY_TOPIC, "/config/topics", names->pdata[i], RULE_TABLE(topics), RULE_TABLE(topic_settings));
    g_autoptr(GPtrArray) ids = check_children(c, "/config/brokers");
    for (guint i = 0; i < ids->len; i++)
        check_entity(
                c, ENTITY_BROKER, "/config/brokers", ids->pdata[i], RULE_TABLE(brokers), RULE_TABLE(broker_settings));
}
