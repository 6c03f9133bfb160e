#include "controller/client/peer_context.h"

#include "fs/net/settings.h"

int peer_context_read(struct peer_context *c, const char *file, const char *token_command, char **ret_why)
{
    g_autoptr(GHashTable) settings = NULL;
    g_mutex_init(&c->lock);
    int rc = file ? settings_read(file, &settings, ret_why) : 0;
    timeouts_read(&c->timeouts, file, settings);
    return rc < 0 ? rc : security_read(&c->security, file, settings, token_command, ret_why);
}

void peer_context_clear(struct peer_context *c)
{
    security_clear(&c->security);
    g_mutex_clear(&c->lock);
    g_free(c->user);
}

/* With SASL, Kafka ignores the certificate's name. */
void peer_context_note_login(struct peer_context *c, const struct stream *stream)
{
    const struct security *s = &c->security;
    char *user = !s->mechanism ? stream_own_subject(stream) : s->login ? g_strdup(sasl_login_user(s->login)) : NULL;
    g_mutex_lock(&c->lock);
    g_free(c->user);
    c->user = user;
    g_mutex_unlock(&c->lock);
}

char *peer_context_user(struct peer_context *c)
{
    g_mutex_lock(&c->lock);
    char *user = g_strdup(c->user);
    g_mutex_unlock(&c->lock);
    return user;
}
