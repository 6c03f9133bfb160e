#pragma once
/* The names of error numbers, which glibc has only since 2.32. Pure. */

/* Such as "EPERM"; NULL for a number that is no error. */
const char *errno_name(int err);
