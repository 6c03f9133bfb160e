# Random ACLs and questions, answered by Kafka's authorizers and by the model of kafkafs. SEED selects other ones.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}

setup_file() {
    local said result=0
    export ORACLE=$BATS_TEST_DIRNAME/acl_oracle.py MODEL=${KAFKAFS%/*}/tests/acl_answers
    said=$("$ORACLE" record "$BATS_FILE_TMPDIR" "${SEED:-1}") || result=$?
    [ "$result" != 77 ] || skip "${said#skipped: }"
    echo "$said"
    [ "$result" = 0 ]
}

# compare VERSION PATTERN COMMAND...
compare() {
    run "$ORACLE" compare "$BATS_FILE_TMPDIR/$1" "${@:2}"
    echo "$output"
}

# agrees_on COUNT ANSWER...: nothing differs, and Kafka has given each of these answers at least COUNT times.
agrees_on() {
    local answer
    [ "$status" = 0 ]
    for answer in "${@:2}"; do
        [ "$(awk -v answer="$answer" '$1 == answer { print $2 }' <<<"$output")" -ge "$1" ]
    done
}

differs() {
    [ "$status" = 1 ]
    grep -q 'Kafka says .*, and the model' <<<"$output"
}

@test "the model decides as StandardAuthorizer of Kafka 4.4 does" {
    compare 4.4.0 ^ask "$MODEL" networks
    agrees_on 3000 allowed denied undecided
}

@test "the model decides as AclAuthorizer of Kafka 3.9 does" {
    compare 3.9.1 ^ask "$MODEL"
    agrees_on 3000 allowed denied undecided
}

@test "each type of resource has the operations that it has in Kafka 4.4" {
    compare 4.4.0 ^operations "$MODEL"
    [ "$status" = 0 ]
}

@test "a network is valid if and only if Kafka 4.4 accepts it" {
    compare 4.4.0 '^network.*(listed|ipv4)$' "$MODEL"
    agrees_on 200 valid invalid
}

@test "a mistyped IPv6 network is valid if and only if Kafka 4.4 accepts it" {
    compare 4.4.0 '^network.*ipv6$' "$MODEL"
    agrees_on 200 valid invalid
}

@test "control: a model that treats networks as the other version does is found" {
    compare 4.4.0 ^ask "$MODEL"
    differs
    compare 3.9.1 ^ask "$MODEL" networks
    differs
}

@test "control: a model that overlooks prefixes, or takes the prefix * for a wildcard, is found" {
    local mistake
    for mistake in '/^put\t.\t4\t/d' 's/^(put\t.)\t4\t\*\t/\1\t3\t*\t/'; do
        # shellcheck disable=SC2016
        compare 3.9.1 ^ask sh -c 'sed -E "$1" | "$0"' "$MODEL" "$mistake"
        differs
    done
}
