# Kafka's admin client turns an error from .state/faults into that error's exception. InjectedErrors.java has the table.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup() {
    new_cluster authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS
    start_kafkafs
}

# gets_exceptions VERSION [REQUEST...]: the client of this version does not send these requests.
gets_exceptions() {
    local result=0 request
    KAFKA_TOOLS=$1 "$JVM" run "$BATS_TEST_DIRNAME/InjectedErrors.java" "$M" >"$W/said" 2>&1 || result=$?
    [ "$result" != 77 ] || skip "$(sed 's/^skipped: //' "$W/said")"
    [ "$result" = 0 ] || fail "$(tail -n 40 "$W/said")"
    is "$(grep ^mismatch "$W/said")" 'mismatch: CreateTopics error=POLICY_VIOLATION client=another: got [ok, ok], want [PolicyViolationException, PolicyViolationException]' \
        'the mismatches, of which only the control is expected'
    # The errors of these three end the connection, and belong to no call.
    for request in ApiVersions SaslHandshake SaslAuthenticate "${@:2}"; do
        echo "covered $request" >>"$W/said"
    done
    is "$(served_requests | grep -vxFf <(sed -n 's/^covered //p' "$W/said"))" '' 'requests without a row'
}

served_requests() {
    PYTHONPATH=$BATS_TEST_DIRNAME/../lib python3 - "$(cut -d, -f1 "$M/.state/bootstrap")" <<'END'
import sys
from kafka_wire import NAMES, Broker
for api in Broker(int(sys.argv[1].split(':')[1])).ask('ApiVersions', 0)['ApiKeys']:
    print(NAMES[api['ApiKey']])
END
}

@test "the admin client of Kafka 3.9 throws the injected error of each request" {
    gets_exceptions 3.9.1
}

@test "the admin client of Kafka 4.4 throws the injected error of each request" {
    gets_exceptions 4.4.0 AlterConfigs
}
