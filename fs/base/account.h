#pragma once
/* The user who runs this process. The user database may not know that user: a container can run under any uid, and the
 * static file reads only /etc/passwd. GLib's functions then print a warning and invent a value. */

/* From the user database, or else $USER or $LOGNAME. To be freed; NULL: unknown. */
char *account_name(void);
/* $HOME, or else from the user database. To be freed; NULL: unknown. */
char *account_home(void);
