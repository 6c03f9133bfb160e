# No acknowledged change is lost beside other writers.
# bats file_tags=tsan
load ../../lib/mount

# writers ROUNDS [KIND...]
writers() { "$BATS_TEST_DIRNAME/../../lib/parallel_writers.py" "$M" "$D" "${SEED:-1}" "$@"; }

@test "each acknowledged change of 16 writers happens, without any option" {
    writers $((LONG ? 1000 : 40))
    is "$(cat "$M/.state/lost_writes")" ''
}

# bats test_tags=kernel
@test "a plan that is done between another writer's lookup and open does not fail that open" {
    topic t '{"0":[1]}'
    echo paused >"$M/.state/brokers/2/replication"
    python3 - "$M" <<'P'
import os, pathlib, sys
os.chdir(sys.argv[1])
plan = '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[%d]}]}'
pathlib.Path('admin/reassign_partitions').write_text(plan % 2)
looked_up = os.open('admin/reassign_partitions', os.O_PATH)
pathlib.Path('.state/brokers/2/replication').write_text('running\n')
assert os.listdir('admin') == ['delete_topics']
pathlib.Path(f'/proc/self/fd/{looked_up}').write_text(plan % 3)
P
    is "$(replicas_on_disk t)" 3/t-0
}

@test "control: with -o raw, plans replace each other, and the writers notice" {
    remount_with -o raw
    run -1 writers 1000 move
    [[ $output == *'not done: the replicas'* ]]
}
