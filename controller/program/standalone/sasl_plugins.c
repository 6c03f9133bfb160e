/* Gives Cyrus SASL the two mechanisms that kafkafs takes from it. Its own loader would link every plugin, with LDAP and
 * SQL clients, and then search the machine for more. */
#include <sasl/sasl.h>
#include <sasl/saslplug.h>

sasl_client_plug_init_t plain_client_plug_init, digestmd5_client_plug_init;

int __wrap__sasl_load_plugins(const void *entry_points, const sasl_callback_t *get_path, const sasl_callback_t *verify);
int __wrap__sasl_done_with_plugins(void);
int __wrap__sasl_get_plugin(const char *file, const sasl_callback_t *verify, void **ret_library);
int __wrap__sasl_locate_entry(void *library, const char *name, void **ret_entry);

int __wrap__sasl_load_plugins(const void *entry_points, const sasl_callback_t *get_path, const sasl_callback_t *verify)
{
    int rc = sasl_client_add_plugin("PLAIN", plain_client_plug_init);
    if (rc != SASL_OK)
        return rc;
    return sasl_client_add_plugin("DIGEST-MD5", digestmd5_client_plug_init);
}

int __wrap__sasl_done_with_plugins(void)
{
    return SASL_OK;
}

/* These two stubs keep the loader from being linked in. Their only caller is SASL's server code, which never runs. */
int __wrap__sasl_get_plugin(const char *file, const sasl_callback_t *verify, void **ret_library)
{
    return SASL_FAIL;
}

int __wrap__sasl_locate_entry(void *library, const char *name, void **ret_entry)
{
    return SASL_FAIL;
}
