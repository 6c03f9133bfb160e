# --diff --base. manual.bats runs the pipeline that uses it.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

setup() {
    start_repository
    commit
}
commit() { rm -rf base && cp -r "$R" base; }
based() { review --base=base; }
drifted() { kinds <(grep '^[^:]*: drift: ' changes | sort -k3); }

@test "only the lines whose value in the cluster is not that of the base say drift, and their IDs stay" {
    local name
    for name in configured grown removed wider unmanaged; do topic $name '{"0":[1]}'; done
    put "$H/config/clients/gone" producer_byte_rate=9000
    save
    edit 'del(.unmanaged.config) | .orders.config["retention.ms"] = " -1" | del(.orders.partitions)'
    commit
    edit '.new.partitions = 1 | .orders.config["flush.ms"] = 9 | .grown.partitions = 3 | .adopted.partitions = 2
        | .unmanaged.partitions = 2 | .wider = {partitions: 2}'
    put "$QUOTAS/clients/app" producer_byte_rate=7000
    acl "$ACLS/Topic/orders" Allow:anna
    run -1 based
    is "$(grep ^risky changes | kinds /dev/stdin)/$(drifted)" 'risky kafka-acl/Topic/orders/'

    echo flush.ms=5 | tee -a "$H"/config/topics/{configured,unmanaged}
    mkdir "$H/brokers/topics/grown/partitions/1"
    cp "$H/.state/plans/replicas/wider/2" "$H/admin/reassign_partitions"
    delete_topic removed
    for name in adopted stray; do topic $name '{"0":[1]}'; done
    rm "$H/config/clients/gone"
    acl "$H/kafka-acl/Topic/added" Allow:otto
    settle
    run -1 review
    cut -d' ' -f2 changes | sort >ids
    run -1 based
    is "$(drifted)" "$(printf 'risky %s\n' brokers/topics/{adopted,configured,grown,removed,unmanaged,wider} config/clients/gone \
        kafka-acl/Topic/added | paste -sd,)"
    is "$(kinds <(tail -5 changes))" \
        'change brokers/topics/new,change brokers/topics/orders,change config/clients/app,manual brokers/topics/stray,manual brokers/topics/unmanaged'
    cut -d' ' -f2 changes | sort | diff ids -
    apply
}

@test "what the base manages does not stay silently" {
    topic plain '{"0":[1]}'
    topic outside '{"0":[1]}'
    save
    commit
    echo flush.ms=5 >>"$H/config/topics/outside"
    edit 'del(.plain.config, .outside.config)'
    mv "$R/topics.json" . && ln -s ../topics.json "$R"
    for command in based review; do
        run -1 $command
        is "$(cut -d. -f1,2 changes)" 'manual - brokers/topics/outside: the entry has no "config", so the cluster keeps flush.ms'
    done
    apply
    grep flush.ms "$H/config/topics/outside"
    edit 'del(.orders.config)'
    run -2 based
    says 'topics/orders*retention.ms*"config":{}'
    [ ! -s changes ]
    for half in topics.json access; do
        save
        rm -r "${R:?}/$half"
        run -2 based
        says "the base has $half"
        put base/access/config/clients/broken x
        run -2 based
        says "the base has $half"
        rm base/access/config/clients/broken
        rm -r "base/$half"
        based
        save
        commit
    done
}

@test "an invalid base makes every change risky, and a missing one is an error" {
    local damage
    topic stray '{"0":[1]}'
    for damage in 'echo { >topics.json' 'echo x >access/config/clients/app' 'rm -r ./*' \
        'echo "{\"topics\":{\"orders\":{\"delete\":true}}}" >topics.json'; do
        commit
        (cd base && sh -c "$damage")
        put "$QUOTAS/clients/app" producer_byte_rate=7000
        run -1 based
        says 'warning: every change is risky, because the base is invalid: *base'
        is "$(kinds)" 'risky config/clients/app,manual brokers/topics/stray'
    done
    apply
    run -2 review --base=missing
    run -2 review --base=
    run -2 apply --base=base
    says 'only to --diff'
}

@test "the advised command deletes a stray topic whose name has a meaning in a mount" {
    local name
    for name in %2Edata %2Estate plain; do topic $name '{"0":[1]}'; done
    run -1 review
    # shellcheck disable=SC2016 # The commands are in backquotes.
    grep -oP '`\K[^`]+(?=`)' changes | (cd "$H" && sh -eu)
    is "$(ls -A "$H/brokers/topics")" orders
}

@test "so do the commands in a refusal and in an undo script" {
    live() { "$KAFKAFS" -o write --run "$C" -- sh -euc "$1"; }
    advised() { grep -om1 'mkdir admin/delete_topics/\S*' <<<"$1" | (cd "$H" && sh -eu); }
    # shellcheck disable=SC2016 # The inner shell expands it.
    run -0 live 'for name in %2Edata %2Estate; do echo "{\"partitions\":1}" >brokers/topics/$name; done; cat .state/undo'
    advised "$output"
    run -1 live 'rm brokers/topics/%2Edata/.data'
    advised "$output"
    is "$(ls -A "$H/brokers/topics")" orders
}
