#include "controller/admin/plans/usable_brokers.h"

#include "controller/kafka/lookup.h"

static void clear_broker(void *item)
{
    g_free((char *)((struct placement_broker *)item)->rack);
}

GArray *registered_brokers(struct mirror *m)
{
    GArray *brokers = g_array_new(FALSE, FALSE, sizeof(struct placement_broker));
    g_autoptr(GArray) ids = lookup_brokers(m);
    g_array_set_clear_func(brokers, clear_broker);
    for (guint i = 0; i < ids->len; i++) {
        struct placement_broker b = {.id = g_array_index(ids, int32_t, i)};
        struct broker_registration *registration = lookup_registration(m, b.id);
        if (!registration)
            continue;
        b.rack = g_steal_pointer(&registration->rack);
        g_array_append_val(brokers, b);
        broker_registration_free(registration);
    }
    return brokers;
}

GArray *usable_brokers(struct mirror *m, int64_t needed)
{
    g_autoptr(GArray) brokers = registered_brokers(m);
    for (guint i = brokers->len; i-- > 0;)
        if (lookup_is_cordoned(m, g_array_index(brokers, struct placement_broker, i).id))
            g_array_remove_index(brokers, i);
    return brokers->len >= needed ? g_steal_pointer(&brokers) : registered_brokers(m);
}

const GArray *usable_brokers_cached(struct broker_choice *choice, struct mirror *m, int64_t needed)
{
    if (!choice->brokers || choice->needed != needed) {
        g_clear_pointer(&choice->brokers, g_array_unref);
        *choice = (struct broker_choice){needed, usable_brokers(m, needed)};
    }
    return choice->brokers;
}
