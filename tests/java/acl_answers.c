/* Answers the requests of acl_oracle.py with the model of kafkafs, as AclAnswers.java does with Kafka's classes.
 * It reads stdin. With the argument `networks`, a network matches its addresses. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "controller/kafka/acl_host.h"
#include "controller/kafka/acl_model.h"

static int8_t number(const char *text)
{
    return (int8_t)g_ascii_strtoll(text, NULL, 10);
}

static AclModel *empty_model(bool with_networks)
{
    AclModel *m = acl_model_new();
    if (with_networks)
        acl_model_enable_networks(m);
    return m;
}

/* The fields are TYPE PATTERN NAME, and then PERMISSION OPERATION HOST PRINCIPAL for each entry. */
static void put(AclModel *m, char **fields)
{
    const struct acl_resource resource = {number(fields[0]), number(fields[1]), fields[2]};
    g_autoptr(GArray) acls = acls_decode(NULL);
    for (char **entry = fields + 3; *entry; entry += 4)
        acls_add(acls, &(struct acl){entry[3], entry[2], number(entry[1]), number(entry[0])});
    acl_model_put(m, &resource, "/unused", acls);
}

/* The fields are TYPE NAME OPERATION HOST PRINCIPAL. */
static const char *decide(const AclModel *m, char **fields)
{
    const struct acl_question q = {{number(fields[0]), PATTERN_LITERAL, fields[1]}, fields[4], fields[3]};
    const struct acl_decision decision = acl_model_decide(m, &q);
    const unsigned asked = OPERATION_BIT(number(fields[2]));
    if (decision.operations[ACL_DENY] & asked)
        return "denied";
    return decision.operations[ACL_ALLOW] & asked ? "allowed" : "undecided";
}

int main(int argc, char **argv)
{
    const bool with_networks = argc > 1 && strcmp(argv[1], "networks") == 0;
    AclModel *m = empty_model(with_networks);
    char *line = NULL;
    size_t size = 0;
    while (getline(&line, &size, stdin) > 0) {
        line[strcspn(line, "\n")] = '\0';
        g_auto(GStrv) fields = g_strsplit(line, "\t", 0);
        if (strcmp(fields[0], "put") == 0) {
            put(m, fields + 1);
        } else if (strcmp(fields[0], "ask") == 0) {
            puts(decide(m, fields + 1));
        } else if (strcmp(fields[0], "network") == 0) {
            puts(acl_host_is_valid(fields[1]) ? "valid" : "invalid");
        } else if (strcmp(fields[0], "operations") == 0) {
            printf("%u\n", acl_operations_of(number(fields[1])));
        } else {
            acl_model_free(m);
            m = empty_model(with_networks);
        }
    }
    free(line);
    acl_model_free(m);
    return 0;
}
