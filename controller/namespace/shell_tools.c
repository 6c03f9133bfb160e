#include "controller/namespace/shell_tools.h"

void shell_tools_install(struct policy *table, bool guard)
{
    table->guard = guard;
}
