#include "controller/remote/client/security.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "controller/remote/client/oauth.h"
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/net/java_options.h"
#include "fs/net/settings.h"

static int refuse(char **ret_why, const char *file, const char *key, const char *value, const char *instead)
{
    return explain(-EINVAL, ret_why, "%s: %s=%s: %s", file, key, value, instead);
}

static bool is_one_of(const char *const *list, const char *value)
{
    while (*list && strcmp(*list, value) != 0)
        list++;
    return *list;
}

static const char *get(GHashTable *settings, const char *key, const char *fallback)
{
    const char *value = g_hash_table_lookup(settings, key);
    return value && *value ? value : fallback;
}

static gboolean add_jaas_extension(void *key, void *value, void *extensions)
{
    static const char *const prefixes[] = {"extension_", /* Strimzi's */ "oauth.sasl.extension."};
    for (size_t i = 0; i < G_N_ELEMENTS(prefixes); i++)
        if (g_str_has_prefix(key, prefixes[i]))
            g_string_append_printf(
                    extensions, "\001%s=%s", (const char *)key + strlen(prefixes[i]), (const char *)value);
    return FALSE;
}

/* librdkafka's KEY=VALUE,KEY=VALUE */
static void add_listed_extensions(GString *extensions, const char *list)
{
    g_auto(GStrv) items = g_strsplit(list, ",", -1);
    for (char **item = items; *item; item++) {
        g_auto(GStrv) pair = g_strsplit(*item, "=", 2);
        if (pair[0] && pair[1] && *g_strstrip(pair[0]))
            g_string_append_printf(extensions, "\001%s=%s", pair[0], g_strstrip(pair[1]));
        else if (*g_strstrip(*item))
            settings_warn(NULL, "sasl.oauthbearer.extensions", NULL, "an item that is not KEY=VALUE is left out");
    }
}

static void read_extensions(struct security *s, GHashTable *settings, const struct jaas *jaas)
{
    s->extensions = g_string_new(NULL);
    for (guint i = 0; jaas && i < jaas->entries->len; i++)
        g_tree_foreach(((struct jaas_entry *)jaas->entries->pdata[i])->options, add_jaas_extension, s->extensions);
    if (s->extensions->len == 0)
        add_listed_extensions(s->extensions, get(settings, "sasl.oauthbearer.extensions", ""));
}

static int read_credentials(
        struct security *s, const char *file, GHashTable *settings, const struct jaas *jaas, char **ret_why)
{
    const struct jaas_entry *entry = jaas ? jaas_credentials(jaas, s->mechanism) : NULL;
    const char *user = get(settings, "sasl.username", NULL), *password = get(settings, "sasl.password", NULL);
    const char *service = entry ? jaas_option(entry, "serviceName") : NULL;
    bool kerberos = strcmp(s->mechanism, "GSSAPI") == 0;
    s->service = g_strdup(get(settings, "sasl.kerberos.service.name", service ? service : "kafka"));
    if (kerberos && (jaas ? !entry || !jaas_is_kerberos(entry) : password != NULL))
        return explain(-EINVAL, ret_why,
                "%s: the credentials are not for Kerberos (GSSAPI, the default): set sasl.mechanism", file);
    if (jaas)
        s->login = entry ? sasl_login_new(entry, s->mechanism) : NULL;
    else if (kerberos)
        s->login = sasl_login_kerberos(
                &(struct kerberos_config){.principal = get(settings, "sasl.kerberos.principal", NULL),
                        .keytab = get(settings, "sasl.kerberos.keytab", NULL)});
    else if (user && password)
        s->login = sasl_login_password(s->mechanism, user, password);
    if (s->login && strcmp(sasl_login_mechanism(s->login), s->mechanism) == 0)
        return 0;
    const char *needs = "sasl.jaas.config, or sasl.username and sasl.password";
    if (jaas)
        needs = !get(settings, "sasl.jaas.config", NULL)
                        ? "username and password in the section KafkaClient of the file that KAFKA_OPTS names"
                        : "username and password in sasl.jaas.config";
    return explain(-EINVAL, ret_why, "%s: sasl.mechanism=%s needs %s", file, s->mechanism, needs);
}

/* Java's option can be a URL. A second = before it only excludes Java's other JAAS files. Returns NULL if there is
 * none. */
static char *jaas_file_of_tools(void)
{
    g_autofree char *option = java_property("java.security.auth.login.config");
    g_autofree char *name = java_expand(option ? option + (*option == '=') : "");
    return *name ? g_filename_from_uri(name, NULL, NULL) ?: g_strdup(name) : NULL;
}

/* Leaves `*ret` NULL if there is no JAAS login. Credentials with librdkafka's names also come before KAFKA_OPTS, which
 * may be meant for other programs. */
static int read_jaas(const char *file, GHashTable *settings, struct jaas **ret, char **ret_why)
{
    static const char *const own[] = {
            "sasl.username", "sasl.kerberos.keytab", "sasl.kerberos.principal", "sasl.oauthbearer.client.id"};
    const char *config = get(settings, "sasl.jaas.config", NULL);
    if (config) {
        *ret = jaas_parse(config, JAAS_PROPERTY, NULL);
        return (*ret)->mistake ? explain(-EINVAL, ret_why, "%s: sasl.jaas.config: %s", file, (*ret)->mistake) : 0;
    }
    g_autofree char *path = jaas_file_of_tools(), *text = NULL, *why = NULL;
    for (size_t i = 0; i < G_N_ELEMENTS(own); i++)
        if (!path || get(settings, own[i], NULL))
            return 0;
    if (input_read_text(path, INPUT_TEXT, INPUT_MAX_SETTINGS, &text, &why) < 0)
        return explain(-EINVAL, ret_why, "KAFKA_OPTS: %s", why);
    g_autoptr(Jaas) jaas = jaas_parse(text, JAAS_FILE, "KafkaClient");
    if (jaas->mistake)
        return explain(-EINVAL, ret_why, "KAFKA_OPTS: %s: %s", path, jaas->mistake);
    if (jaas->found)
        *ret = g_steal_pointer(&jaas);
    else
        settings_warn("KAFKA_OPTS", path, NULL, "the file is not used, because it has no section KafkaClient");
    return 0;
}

static int read_login(struct security *s, const struct client_config *client, GHashTable *settings, char **ret_why)
{
    const char *file = client->command_config;
    static const char *const with_credentials[] = {"GSSAPI", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", NULL};
    const char *mechanism = get(settings, "sasl.mechanism", get(settings, "sasl.mechanisms", "GSSAPI"));
    /* AWS_MSK_IAM is a Java plugin. Other clients log in at the same listener with OAUTHBEARER. */
    bool iam = g_ascii_strcasecmp(mechanism, "AWS_MSK_IAM") == 0;
    s->mechanism = g_ascii_strup(iam ? "OAUTHBEARER" : mechanism, -1);
    g_autoptr(Jaas) jaas = NULL;
    if (read_jaas(file, settings, &jaas, ret_why) < 0)
        return -EINVAL;
    if (is_one_of(with_credentials, s->mechanism))
        return read_credentials(s, file, settings, jaas, ret_why);
    if (strcmp(s->mechanism, "OAUTHBEARER") != 0)
        return refuse(ret_why, file, "sasl.mechanism", mechanism,
                "expected PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI");
    if (client->token_command)
        s->tokens = token_source_new(client->token_command);
    else if (!iam && oauth_source_new(file, settings, jaas, client->detour, &s->tokens, ret_why) < 0)
        return -EINVAL;
    if (!s->tokens)
        return refuse(ret_why, file, "sasl.mechanism", mechanism,
                iam ? "add --token-command=CMD, where CMD prints a token from AWS's aws-msk-iam-sasl-signer"
                    : "add --token-command=CMD, where CMD prints an access token");
    read_extensions(s, settings, jaas);
    return 0;
}

/* Usually security.protocol is missing or misspelled. */
static void warn_of_unused(const char *file, GHashTable *settings, const char *protocol)
{
    static const char *const keys[] = {"sasl.jaas.config", "sasl.username", "ssl.truststore.location",
            "ssl.truststore.certificates", "ssl.keystore.location", "ssl.ca.location", "ssl.certificate.location"};
    for (size_t i = 0; settings && i < G_N_ELEMENTS(keys); i++)
        if (get(settings, keys[i], NULL) && !strstr(protocol, g_str_has_prefix(keys[i], "ssl") ? "SSL" : "SASL")) {
            fprintf(stderr, "kafkafs: %s: %s has no effect with security.protocol=%s\n", file, keys[i], protocol);
            return;
        }
}

int security_read(struct security *ret, const struct client_config *config, GHashTable *settings, char **ret_why)
{
    const char *file = config->command_config;
    static const char *const protocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL", NULL};
    const char *protocol = settings ? g_hash_table_lookup(settings, "security.protocol") : NULL;
    *ret = (struct security){.protocol = g_ascii_strup(protocol ? protocol : "PLAINTEXT", -1)};
    if (!is_one_of(protocols, ret->protocol))
        return refuse(
                ret_why, file, "security.protocol", protocol, "expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
    warn_of_unused(file, settings, ret->protocol);
    int rc = g_str_has_suffix(ret->protocol, "SSL") ? tls_new(settings, "ssl.", &ret->tls, ret_why) : 0;
    if (rc == 0 && g_str_has_prefix(ret->protocol, "SASL"))
        rc = read_login(ret, config, settings, ret_why);
    if (rc == 0 && config->token_command && !ret->tokens)
        return explain(-EINVAL, ret_why,
                "--token-command needs --command-config=FILE with sasl.mechanism=OAUTHBEARER and "
                "security.protocol=SASL_SSL or SASL_PLAINTEXT");
    return rc;
}

void security_clear(struct security *s)
{
    g_free(s->protocol);
    g_free(s->service);
    g_free(s->mechanism);
    token_source_free(s->tokens);
    if (s->extensions)
        g_string_free(s->extensions, TRUE);
    tls_free(s->tls);
    sasl_login_free(s->login);
    *s = (struct security){0};
}
