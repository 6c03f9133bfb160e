#include "controller/program/find_source.h"

#include "fs/fuse/mountpoint.h"

int find_source(const struct options *o, struct source *ret, char **ret_why)
{
    bool mounts = o->command == COMMAND_MOUNT || o->command == COMMAND_RUN || o->command == COMMAND_CAT ||
                  o->command == COMMAND_STATUS || command_uses_repository(o->command);
    const struct source_options options = {
            .source = o->source,
            .use = mounts                       ? SOURCE_MOUNT
                   : o->command == COMMAND_LOAD ? SOURCE_LOAD
                                                : SOURCE_READ,
            .read_only = o->read_only,
            .write = o->write,
            .adopt = o->adopt,
            .norepair = o->norepair,
            .raw = o->raw,
            .broker_files = o->broker_files->len > 0,
            .broker_paths = o->broker_files,
            .chroot = o->chroot,
            .brokers = o->brokers > 0,
            .zk_tls_file = o->zk_tls_file,
            .zk_auth_file = o->zk_auth_file,
            .command_config = o->command_config,
            .listener = o->listener,
            .token_command = o->token_command,
            .cluster_id = o->cluster_id,
            .detour = &o->detour,
            .refresh_ms = o->refresh_ms,
            .mounted_at = mounted_at,
    };
    return source_find(&options, ret, ret_why);
}
