#!/usr/bin/env bats
# The released forms of -i. Of a question, only the cluster's name and the end are compared. See README.md.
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
