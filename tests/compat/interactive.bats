#!/usr/bin/env bats
# The released forms of -i, and of reasons on a terminal. Of a question, only the cluster's name and the end are compared.
# See README.md.
# shellcheck disable=SC2016 # The shell in the terminal expands the variables.
load ../lib/mount
load ../lib/run
load ../lib/terminal

# answers ENDING ANSWER: waits for a question that ends so, and answers it.
answers() {
    sees "127.0.0.1:*\\[$1]"
    enter "$2"
}
config() { field "$M/config/topics/$1" ".config[\"$2\"]"; }

@test "-i and --interactive: y, yes and no, and the command's exit status" {
    open_terminal
    enter '"$KAFKAFS" -i $LIVE -- bash -c "echo retention.ms=7 >>config/topics/orders"'
    answers y/N/a n
    sees "$EPERM*outer 1>"
    enter '"$KAFKAFS" --interactive $LIVE -- bash -c "echo flush.ms=5 >>config/topics/orders && exit 7"'
    answers y/N/a y
    sees 'outer 7>'
    enter '"$KAFKAFS" -i $LIVE -- bash -c "echo segment.ms=900000 >>config/topics/orders"'
    answers y/N/a yes
    sees 'outer 0>'
    is "$(config orders retention.ms) $(config orders flush.ms) $(config orders segment.ms)" 'null 5 900000'
}

@test "a covers repetitions, -o confirm asks only about losses, and a writer in the background is held" {
    topic other '{"0":[1]}'
    settle
    open_terminal
    interact
    enter 'for t in orders other; do echo flush.ms=5 >>config/topics/$t; done'
    answers y/N/a a
    sees 'inner 0>'
    is "$(config orders flush.ms) $(config other flush.ms)" '5 5'
    refused "$EPERM" mkdir "$I/admin/delete_topics/other"
    grep -E '^[0-9a-f]{6} admin/delete_topics/other: ' "$I"/.state/held/*
    echo "other 0 0 5 -" >"$M/.state/topics/other/offsets"
    enter exit
    sees 'outer *>'
    enter '"$KAFKAFS" -i -o confirm $LIVE -- bash -c "echo flush.ms=6 >>config/topics/orders; mkdir admin/delete_topics/other"'
    answers y/N n
    sees "$EPERM*outer 1>"
    is "$(config orders flush.ms) $(config other flush.ms)" '6 5'
}

@test "status 125 without a terminal, and with -o ro" {
    run -125 setsid -w "$KAFKAFS" -i "$LIVE" -- true
    open_terminal
    enter '"$KAFKAFS" -i -o ro $LIVE -- true'
    sees 'outer 125>'
}

@test "a is not offered for a broker's config" {
    open_terminal
    interact
    enter 'echo log.cleaner.threads=2 >>config/brokers/1'
    answers y/N n
    sees "$EPERM*inner 1>"
}

@test "--name names the directory and the cluster in a question, and must not be empty" {
    open_terminal
    interact '--name=production $LIVE'
    is "${I##*/}" production
    enter 'clear; echo flush.ms=5 >>config/topics/orders'
    until_says '*production*\[y/N/a]' visible
    enter y
    sees 'inner 0>'
    run -125 "$KAFKAFS" --name= --run "$LIVE" -- true
}

@test "--apply without --expect asks once, and exits with 1 after a no" {
    mkdir repo
    echo '{"topics":{"orders":{"config":{"flush.ms":"5"}},"new":{"partitions":1}}}' >repo/topics.json
    open_terminal
    enter '"$KAFKAFS" --apply $LIVE repo'
    answers y/N n
    sees 'outer 1>'
    is "$(field "$M/.state/admin/topics" '.topics | map_values(.config)')" '{"orders":{}}'
    enter '"$KAFKAFS" --apply $LIVE repo'
    answers y/N y
    sees 'outer 0>'
    is "$(config orders flush.ms) $(cd "$M/brokers/topics" && echo *)" '5 new orders'
}

@test "a reason appears on the writer's terminal, but not in a file, and not with -o quiet" {
    local write='echo retention.ms=soon >>$W/mnt/config/topics/orders'
    open_terminal
    enter "$write"
    sees $'\nkafkafs: EINVAL /config/topics/orders: *outer 1>'
    enter "$write 2>\$W/stderr; (exit 2)"
    sees 'outer 2>'
    grep "$EINVAL" stderr
    run -1 grep kafkafs: stderr
    stop_kafkafs
    start_kafkafs -o quiet
    enter "$write; (exit 3)"
    sees 'outer 3>'
    reason 'EINVAL /config/topics/orders'
    is "$(screen | grep -c '^kafkafs: ')" 1 'reasons on the terminal'
}
