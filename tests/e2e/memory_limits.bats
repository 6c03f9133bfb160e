# Commands that run out of memory under ulimit.
load ../lib/mount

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
# names_limit STATUS OPTION KIB ARGUMENT...: the command fails, and leaves no file whose name begins with new.
names_limit() {
    run "-$1" limited "${@:2}"
    [[ $output == *"Cannot allocate memory"*"(ulimit $2 is $3 KiB)" ]] || fail "$output"
    is "$(find . -maxdepth 1 -name 'new*')" ''
}

@test "a command that runs out of memory names the limit, and leaves nothing behind" {
    make_dump 200000 >dump
    for kib in 9000 20000 40000; do
        names_limit 1 -d $kib --load new
        names_limit 1 -d $kib --clone dump new
    done
    names_limit 1 -d 20000 --dump dump
    names_limit 2 -d 20000 --check dump
    names_limit 1 -v 60000 --load new
    limited -d 400000 --load new
}

@test "so it does if the memory ends while the store is opened or written" {
    make_dump 30 1000000 >dump
    for limit in '-v 500000' '-d 55000'; do
        # shellcheck disable=SC2086 # The limit is two words.
        names_limit 1 $limit --load new
    done
    names_limit 1 -v 500000 --clone dump new
    mkdir empty
    run -1 limited -v 500000 --load empty
    is "$(ls -A empty)" ''
    limited -v 2000000 --load empty
}
