# Random JAAS texts, read by Java's ConfigFile and Kafka's JaasConfig, and then by kafkafs.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/jvm

@test "what Java accepts gives the same options" {
    local said result=0 cases=$BATS_TEST_TMPDIR/cases
    said=$("$JVM" run "$BATS_TEST_DIRNAME/JaasCases.java" "${SEED:-1}" 20000 "$cases") || result=$?
    [ "$result" != 77 ] || skip "${said#skipped: }"
    [ "$result" = 0 ]
    grep -q '^file ' "$cases"
    grep -q '^property ' "$cases"
    "$(dirname "$KAFKAFS")/tests/unit/test_net_jaas" "$cases"
}
