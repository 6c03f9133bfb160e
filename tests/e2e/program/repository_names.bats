# Random names survive --save and a restore. SEED chooses other names.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

# The hosted cluster accepts every name that KRaft does, because it is loaded as a copy of a kafka:// tree.
setup() {
    new_cluster "${AUTHORIZER[@]}"
    start_kafkafs
    stop_kafkafs
    { "$KAFKAFS" --dump "$C" && echo '/cluster/origin data=admin-api'; } >"$W/dump"
    rm -r "$C/metadata"
    "$KAFKAFS" --load "$C" <"$W/dump"
    start_kafkafs -o notify
    export XDG_STATE_HOME=$W/state
    cd "$W" || return
    C=kafka://$(<"$M/.state/bootstrap")
}

names() { python3 -B "$BATS_TEST_DIRNAME/../../lib/random_names.py" "$(field "$M/brokers/ids/1" .port)" "$@"; }

@test "a cluster with random names is saved, emptied and restored" {
    R=empty save
    names "${SEED-1}"
    names >before
    save
    run -0 review
    is "$output" ''

    R=empty run -1 review
    R=empty apply
    is "$(names)" ''
    cp -r "$R" outdated
    R=outdated save
    diff -r empty outdated

    run -1 review
    is "$output" ''
    grep -q "my%20group%20%252F: .*the % counts as part of Kafka's name" changes
    apply
    names | diff before -
    review
}

@test "a shortened name takes its full path only from a field that fits it" {
    local long short
    long=$(printf 'x%.0s' {1..300})
    short=${long:0:200}%~$(printf %s "$long" | sha256sum | cut -c1-32)
    save
    for path in '' "/config/clients/${long}y" "/config/users/$long" /config/clients/app; do
        put "$QUOTAS/clients/$short" "{\"path\":\"$path\",\"config\":{\"producer_byte_rate\":\"9000\"}}"
        run -2 review
        says 'the cluster does not have the full name'
    done
    put "$QUOTAS/clients/$short" "{\"path\":\"/config/clients/$long\",\"config\":{\"producer_byte_rate\":\"9000\"}}"
    run -1 review
    apply
    put "$QUOTAS/clients/$short" producer_byte_rate=9000
    review
}
