#pragma once
/* The requests that a hosted broker answers. ApiVersions offers just these, so that clients themselves say what there
 * is not. Network thread. */
#include "controller/server/call.h"

struct api {
    const struct wire_message *request;
    int16_t max_version; /* Kafka 3.9's; the message may have later ones */
    void (*handle)(struct call *call);
    int8_t on_cluster; /* The operation on the resource Cluster without which the whole request is denied, or 0. */
};

/* Handles a request that has arrived, or closes the connection. */
void apis_handle(struct server *s, struct connection *c, const uint8_t *data, size_t len);

/* Each is given a call, and answers it now or later. */
/* sasl.c; the first one dispatches a request that comes before the login, or closes the connection */
void sasl_admit(struct call *call);
void handle_sasl_handshake(struct call *call);
void handle_sasl_authenticate(struct call *call);
/* metadata.c */
void handle_metadata(struct call *call);
void handle_describe_cluster(struct call *call);
/* describe_configs.c, alter_configs.c */
void handle_describe_configs(struct call *call);
void handle_alter_configs(struct call *call);
void handle_incremental_alter_configs(struct call *call);
/* acl_requests.c */
void handle_describe_acls(struct call *call);
void handle_create_acls(struct call *call);
void handle_delete_acls(struct call *call);
/* coordinators.c, groups.c */
void handle_find_coordinator(struct call *call);
void handle_list_groups(struct call *call);
void handle_describe_groups(struct call *call);
void handle_delete_groups(struct call *call);
/* group_offsets.c */
void handle_offset_fetch(struct call *call);
void handle_offset_commit(struct call *call);
void handle_delete_offsets(struct call *call);
/* transactions.c */
void handle_list_transactions(struct call *call);
void handle_describe_transactions(struct call *call);
/* quotas.c, scram.c */
void handle_describe_client_quotas(struct call *call);
void handle_alter_client_quotas(struct call *call);
void handle_describe_user_scram_credentials(struct call *call);
void handle_alter_user_scram_credentials(struct call *call);
/* log_dirs.c */
void handle_describe_log_dirs(struct call *call);
void handle_alter_replica_log_dirs(struct call *call);
/* leader_logs.c */
void handle_list_offsets(struct call *call);
void handle_delete_records(struct call *call);
void handle_describe_producers(struct call *call);
/* create_partitions.c, elect_leaders.c, reassignments.c */
void handle_create_partitions(struct call *call);
void handle_elect_leaders(struct call *call);
void handle_alter_partition_reassignments(struct call *call);
void handle_list_partition_reassignments(struct call *call);
/* create_topics.c, delete_topics.c */
void handle_create_topics(struct call *call);
void handle_delete_topics(struct call *call);
