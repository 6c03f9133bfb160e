# The cp of Rust's coreutils 0.8 opens its target twice with O_TRUNC, writes through the second descriptor, and closes the
# first one last. That close is no empty value.
load ../../lib/mount

setup() {
    new_cluster
    export XDG_STATE_HOME=$W/state
}

CONFIG='{"version":1,"config":{"flush.ms":"7"}}'
TOPICS='{"topics":{"new":{"partitions":1}}}'

# in_mount OPTION CODE: runs the Python code with --run.
in_mount() {
    "$KAFKAFS" -o "$1" --run "$C" -- python3 -S -c '
import os
def truncate(path):
    return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
def copy(text, path):
    first, second = truncate(path), truncate(path)
    if text:
        os.write(second, text.encode())
    for descriptor in second, first:
        try:
            os.close(descriptor)
        except OSError:
            pass
'"$2" 3>&- 4>&-
}
shown() { "$KAFKAFS" --cat "$C" "$1"; }
make_topic() {
    in_mount notify "open('brokers/topics/t', 'w').write('{\"partitions\":1,\"config\":{\"flush.ms\":\"5\"}}')"
}

@test "a copy that opens twice is applied, and nothing says otherwise" {
    make_topic
    run -0 in_mount notify "
copy('$CONFIG', 'config/topics/t')
copy('producer_byte_rate=5\n', 'config/clients/new')
copy('$TOPICS', '.state/admin/topics')"
    is "$output" ''
    is "$(shown config/topics/t)" "$CONFIG"
    shown config/clients/new | grep producer_byte_rate
    is "$(shown brokers/topics | xargs)" 'new t'
}

@test "with -o raw, the first descriptor does not empty the copy" {
    make_topic
    in_mount raw "copy('$CONFIG', 'config/topics/t'); copy('$CONFIG', 'config/topics/new')"
    is "$(shown config/topics/t) $(shown config/topics/new)" "$CONFIG $CONFIG"
}

@test "the copy of an empty file is still reported, once" {
    run -1 in_mount notify "copy('', '.state/admin/topics')"
    is "$(grep -c 'lost write: /.state/admin/topics: the document is empty' <<<"$output")" 1
}

@test "an open of another file, or by another process, hides no empty document" {
    make_topic
    run -1 in_mount notify "empty = truncate('.state/admin/topics'); copy('$CONFIG', 'config/topics/t')"
    [[ $output == *'the document is empty'* ]]
    run -1 in_mount notify "
empty = truncate('.state/admin/topics')
if os.fork() == 0:
    copy('$TOPICS', '.state/admin/topics')
else:
    os.wait()"
    [[ $output == *'the document is empty'* ]]
    is "$(shown brokers/topics | xargs)" 'new t'
}
