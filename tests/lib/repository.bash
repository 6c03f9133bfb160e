# shellcheck shell=bash
# For tests of --save, --diff and --apply. H and M are a hosted cluster, C is its address, and R is a directory that equals it.

R=repo
ACLS=$R/access/kafka-acl
QUOTAS=$R/access/config

start_repository() {
    new_cluster "${AUTHORIZER[@]}"
    start_hosted -o notify
    # shellcheck disable=SC2034 # mount.bash reads it.
    M=$H
    export XDG_STATE_HOME=$W/state KAFKAFS
    cd "$W" || return
    echo '{"partitions":2,"replication_factor":2,"config":{"retention.ms":"-1"}}' >"$H/brokers/topics/orders"
    acl "$H/kafka-acl/Topic/orders" Allow:anna Deny:eve
    echo producer_byte_rate=9000 >>"$H/config/clients/app"
    C=kafka://$(<"$H/.state/bootstrap")
    save
}

# Each runs without a terminal.
on_repository() { setsid -w "$KAFKAFS" "$@" "$C" "$R" </dev/null; }
save() { on_repository --save; }
review() { on_repository --diff "$@" >changes; }
apply() { on_repository --apply --expect=changes "$@" >applied; }
# kinds [FILE]: the KIND and PATH of its lines.
kinds() { sed -E 's/^(\S+) \S+ (\S+): .*/\1 \2/' "${1-changes}" | paste -sd,; }
edit() { jq ".topics |= ($1)" $R/topics.json >edited && mv edited $R/topics.json; }
put() { mkdir -p "${1%/*}" && printf '%b\n' "$2" >"$1"; }
# acl FILE PERMISSION:USER[:OPERATION]...
acl() {
    put "$1" "$(jq -nc '{version: 1, acls: [$ARGS.positional[] | split(":")
        | {principal: "User:\(.[1])", permissionType: .[0], operation: (.[2] // "Read"), host: "*"}]}' --args "${@:2}")"
}
# shellcheck disable=SC2154 # `run` sets it.
says() { [[ $output == *$1* ]] || fail "expected $1 in: $output"; }
# One change for each step of the order.
edit_everything() {
    edit '.new.partitions = 1 | .orders.config["flush.ms"] = 9'
    acl $ACLS/Topic/orders Allow:bert Deny:mallory
    put $QUOTAS/clients/app producer_byte_rate=7000
}
# during REQUEST COMMAND...: runs the command while the proxy holds the first such request of --apply that is no validation.
# APPLY is the pid of --apply. Sets `status` and `output`.
during() {
    local request=$1 nth=1
    if [[ $request == @(CreateAcls|DeleteAcls|DeleteTopics) ]]; then
        touch "$P/held.$request"
    else
        nth=2
        echo held >"$P/then.$request"
    fi
    : >"$P/requests"
    "$KAFKAFS" --apply --expect=changes "$C" "$R" >applied 2>errors 3>&- 4>&- &
    APPLY=$!
    until_says "$nth" grep -cx "$request" "$P/requests"
    "${@:2}"
    rm "$P/held.$request"
    status=0
    # shellcheck disable=SC2034 # The tests read it.
    wait $APPLY || status=$?
    output=$(<errors)
}
