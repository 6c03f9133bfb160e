/* Whether the poller is connected, and how old its data is. */
#include "controller/remote/bootstrap/poller_core.h"
#include "controller/remote/client/client.h"

/* The last tree is shown for this long without a connection, as for a ZooKeeper session. */
enum { EXPIRY_MS = 18000 };

static void replace(char **text, char *with)
{
    g_free(*text);
    *text = with;
}

void status_set_connection(struct poller *p, const char *why)
{
    g_autoptr(GDateTime) now = g_date_time_new_now_utc();
    bool is_ending = client_is_stopping(p->config.client);
    pthread_mutex_lock(&p->lock);
    bool changes = !is_ending && !p->closing && (!p->since || !why != (p->lost_ms == NEVER));
    if (changes) {
        p->lost_ms = why ? monotonic_ms() : NEVER;
        replace(&p->since, g_date_time_format(now, "%Y-%m-%dT%H:%M:%SZ"));
    }
    if (why)
        replace(&p->trouble, g_strdup(why));
    pthread_mutex_unlock(&p->lock);
    if (changes)
        journal_event(p->config.events, why ? "disconnected: %s" : "connected to %s", why ? why : p->address);
}

void status_note_topics(struct poller *p, const char *trouble)
{
    pthread_mutex_lock(&p->lock);
    p->topics_ms = monotonic_ms();
    if (!trouble || p->current_ms == 0)
        p->current_ms = p->topics_ms;
    replace(&p->address, reader_address(p->reader) ?: g_strdup(p->config.servers));
    replace(&p->trouble, g_strdup(trouble));
    pthread_mutex_unlock(&p->lock);
}

void status_note_oldest_config(struct poller *p)
{
    int64_t oldest_ms = ages_oldest_ms(reader_ages(p->reader), monotonic_ms());
    pthread_mutex_lock(&p->lock);
    p->oldest_config_ms = oldest_ms;
    pthread_mutex_unlock(&p->lock);
}

void status_note_settings(struct poller *p, int64_t began_ms)
{
    status_note_oldest_config(p);
    pthread_mutex_lock(&p->lock);
    p->settings_ms = MAX(p->settings_ms, began_ms);
    pthread_mutex_unlock(&p->lock);
}

char *poller_status(struct poller *p)
{
    GString *line = g_string_new(NULL);
    pthread_mutex_lock(&p->lock);
    int64_t now = monotonic_ms();
    if (p->lost_ms == NEVER)
        g_string_printf(line, "connected %s since %s", p->address, p->since);
    else
        g_string_printf(line, "disconnected since %s", p->since);
    if (p->trouble)
        g_string_append_printf(line, ": %s", p->trouble);
    g_string_append_printf(line, "; age of topics %d s, of settings %d s, of the oldest config %d s",
            (int)((now - p->topics_ms) / 1000), (int)((now - p->settings_ms) / 1000),
            (int)((now - p->oldest_config_ms) / 1000));
    pthread_mutex_unlock(&p->lock);
    return g_string_free(line, FALSE);
}

struct source_health poller_health(struct poller *p)
{
    pthread_mutex_lock(&p->lock);
    struct source_health h = {.up = p->lost_ms == NEVER && !p->trouble,
            .hides_topics = p->hides_topics,
            .age_ms = monotonic_ms() - p->current_ms};
    pthread_mutex_unlock(&p->lock);
    return h;
}

bool status_in_reach(struct store *store)
{
    struct poller *p = (struct poller *)store;
    pthread_mutex_lock(&p->lock);
    bool recent = p->lost_ms > monotonic_ms() - EXPIRY_MS;
    pthread_mutex_unlock(&p->lock);
    return recent;
}
