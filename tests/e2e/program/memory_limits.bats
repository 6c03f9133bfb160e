# Commands that run out of memory under ulimit.
load ../../lib/mount

setup() {
    new_cluster
    cd "$W" || return
    (ulimit -v 2000000 && ASAN_OPTIONS='' TSAN_OPTIONS='' "$KAFKAFS" --version) || skip 'a sanitizer needs more address space'
}
# make_dump COUNT [BYTES]: the dump has this many users, with values of this size.
make_dump() {
    printf '%s\n' / /brokers /brokers/ids /brokers/topics /config /config/users
    awk -v count="$1" -v bytes="${2:-1}" 'BEGIN {
        for (data = "x"; length(data) < bytes;) data = data data
        for (i = 0; i < count; i++) print "/config/users/u" i " data=" data }'
}
# limited OPTION KIB ARGUMENT...
limited() (ulimit "$1" "$2" && exec "$KAFKAFS" "${@:3}" <dump)
# least OPTION: the lowest limit with which the program starts. It depends on the system's libraries.
least() {
    local kib=1000
    until limited "$1" $kib --version &>/dev/null; do ((kib += 1000)); done
    echo $kib
}
# names_limit STATUS OPTION KIB ARGUMENT...: the command fails, and leaves no file whose name begins with new.
names_limit() {
    run "-$1" limited "${@:2}"
    [[ $output == *"Cannot allocate memory"*"(ulimit $2 is $3 KiB)" ]] || fail "$output"
    is "$(find . -maxdepth 1 -name 'new*')" ''
}

@test "a command that runs out of memory names the limit, and leaves nothing behind" {
    make_dump 200000 >dump
    local data
    data=$(least -d)
    for kib in $((data + 2000)) $((data + 12000)) $((data + 30000)); do
        names_limit 1 -d $kib --load new
        names_limit 1 -d $kib --clone dump new
    done
    names_limit 1 -d $((data + 12000)) --dump dump
    names_limit 2 -d $((data + 12000)) --check dump
    names_limit 1 -v $(($(least -v) + 20000)) --load new
    limited -d 400000 --load new
}

@test "so it does if the memory ends while the store is opened or written" {
    make_dump 30 1000000 >dump
    for limit in '-v 500000' "-d $(($(least -d) + 46000))"; do
        # shellcheck disable=SC2086 # The limit is two words.
        names_limit 1 $limit --load new
    done
    names_limit 1 -v 500000 --clone dump new
    mkdir empty
    run -1 limited -v 500000 --load empty
    is "$(ls -A empty)" ''
    limited -v 2000000 --load empty
}

# bats test_tags=slow
@test "a document of topics that is too large for the memory is refused, and the mount goes on" {
    # shellcheck disable=SC2016,SC2034 # start_kafkafs runs it.
    KAFKAFS_WRAPPER=(bash -c 'ulimit -v 2000000 && exec "$@"' -)
    start_kafkafs
    awk 'BEGIN { printf "{\"topics\":["; for (i = 0; i < 3000000; i++) printf "1,"; print "1]}" }' >values
    refused "$EINVAL" cp values "$M/.state/admin/topics"
    reason 'at most 3000000 values'
    { printf '{"topics":{"t":{"config":{'; seq -f '"%.0f":1,' 2800000 | tr -d '\n'; echo '"k":1}}}}'; } >keys
    refused 'Cannot allocate memory' cp keys "$M/.state/admin/topics"
    echo '{"topics":{"t":{"partitions":1}}}' >"$M/.state/admin/topics"
    [ -d "$M/brokers/topics/t" ]
}
