/* The metrics of the controller. */
#include <string.h>
#include "tests/unit/core/world.h"

static void metrics(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,3],\"1\":[3]}");
    world_kill(w, 3);
    world_mark(w, "a");
    world_topic(w, "b", "{\"0\":[3,1]}");
    world_topic(w, "c", "{\"0\":[3]}"); /* never led: a NewPartition, not an offline one */
    g_autofree char *text = world_ask(w, "/.state/metrics");
    static const char *const lines[] = {"\nkafka_controller_kafkacontroller_globaltopiccount 3\n",
            "\nkafka_controller_kafkacontroller_topicstodeletecount 1\n",
            "\nkafka_controller_kafkacontroller_topicsineligibletodeletecount 1\n",
            "\nkafka_controller_kafkacontroller_preferredreplicaimbalancecount 1\n",
            "\nkafka_controller_kafkacontroller_offlinepartitionscount 0\n"};
    for (size_t i = 0; i < G_N_ELEMENTS(lines); i++) {
        assert_non_null(strstr(text, lines[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(metrics),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
