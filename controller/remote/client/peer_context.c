#include "controller/remote/client/peer_context.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/handshakes.h"
#include "fs/net/settings.h"

/* Kafka's admin client also takes an empty value for none. */
static const char *read_client_id(const char *file, GHashTable *settings)
{
    const char *id = settings ? g_hash_table_lookup(settings, "client.id") : NULL;
    bool fits = !id || strlen(id) <= INT16_MAX;
    if (!fits)
        settings_warn(file, "client.id", id, "longer than 32767 bytes; the default, kafkafs, is used");
    return id && *id && fits ? id : "kafkafs";
}

int peer_context_read(struct peer_context *c, const struct client_config *config, char **ret_why)
{
    const char *file = config->command_config;
    g_autoptr(GHashTable) settings = config->settings ? g_hash_table_ref(config->settings) : NULL;
    pthread_mutex_init(&c->lock, NULL);
    c->reported = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    c->greeted = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    c->handshakes = handshakes_new();
    c->detour = config->detour;
    int rc = file && !settings ? settings_read(file, &settings, ret_why) : 0;
    timeouts_read(&c->timeouts, file, settings);
    c->client_id = g_strdup(read_client_id(file, settings));
    return rc < 0 ? rc : security_read(&c->security, config, settings, ret_why);
}

void peer_context_clear(struct peer_context *c)
{
    g_clear_pointer(&c->handshakes, g_hash_table_unref);
    security_clear(&c->security);
    pthread_mutex_destroy(&c->lock);
    g_clear_pointer(&c->reported, g_hash_table_unref);
    g_clear_pointer(&c->greeted, g_hash_table_unref);
    g_free(c->client_id);
    g_free(c->user);
}

/* With SASL, Kafka ignores the certificate's name. */
static char *find_user(const struct security *s, const struct stream *stream, const char *token)
{
    if (!s->mechanism)
        return stream_own_subject(stream);
    if (token)
        return token_subject(token) ?: g_strdup(token_client(s->tokens));
    return s->login ? g_strdup(sasl_login_user(s->login)) : NULL;
}

void peer_context_note_login(struct peer_context *c, const struct stream *stream, const char *token)
{
    char *user = find_user(&c->security, stream, token);
    pthread_mutex_lock(&c->lock);
    g_free(c->user);
    c->user = user;
    pthread_mutex_unlock(&c->lock);
}

void peer_context_report(struct peer_context *c, const char *line)
{
    enum { QUIET_SECONDS = 60 };
    int now = (int)(g_get_monotonic_time() / G_USEC_PER_SEC);
    if (!c->errors || now < GPOINTER_TO_INT(g_hash_table_lookup(c->reported, line)))
        return;
    g_hash_table_replace(c->reported, g_strdup(line), GINT_TO_POINTER(now + QUIET_SECONDS));
    journal_error(c->errors, ETIMEDOUT, "/", "%s", line);
}

char *peer_context_user(struct peer_context *c)
{
    pthread_mutex_lock(&c->lock);
    char *user = g_strdup(c->user);
    pthread_mutex_unlock(&c->lock);
    return user;
}
