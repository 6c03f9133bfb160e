/* check_tree [RULE]: prints the tree that trips a rule, or the sound one; without an argument all rules. For tests/e2e.
 */
#include <stdio.h>
#include "tests/unit/diagnosis/check/check_tree.h"

int main(int argc, char **argv)
{
    if (argc > 1) {
        g_autofree char *text = check_tree(*argv[1] ? argv[1] : NULL, false);
        return fputs(text, stdout) < 0;
    }
    g_autoptr(GPtrArray) rules = check_tree_rules();
    for (guint i = 0; i < rules->len; i++)
        puts(rules->pdata[i]);
    return 0;
}
