# Brokers with a PLAINTEXT and a SASL_PLAINTEXT listener, for the conversations of sasl_client.py. Load it after mount.bash.
# shellcheck disable=SC2034,SC2054 # The tests use the variables, and the commas are Kafka's.

SASL_CLIENT=$(realpath "${BASH_SOURCE[0]%/*}/sasl_client.py")
PLAIN_MODULE=org.apache.kafka.common.security.plain.PlainLoginModule
SCRAM_MODULE=org.apache.kafka.common.security.scram.ScramLoginModule
WITH_LOGINS=(listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0 sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN
    "listener.name.sasl_plaintext.plain.sasl.jaas.config=$PLAIN_MODULE required user_app=\"plain-secret\" user_bob=\"b b\";"
    "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=$SCRAM_MODULE required;")

# port_of LISTENER [BROKER]
port_of() {
    field "$M/brokers/ids/${2-1}" .endpoints | tr , '\n' | sed -n "s,^$1://.*:,,p"
}

# set_password NODE PASSWORD [MECHANISM]: sets a SCRAM password through a mount that has -o notify.
set_password() {
    mkdir -p "$M/config/users/$1"
    echo "${3-SCRAM-SHA-512}=[password=$2]" >>"$M/config/users/$1/.data"
}

# client_file MECHANISM USER PASSWORD: prints the settings of a Java client, which kafkafs also reads.
client_file() {
    local module=$SCRAM_MODULE
    [ "$1" != PLAIN ] || module=$PLAIN_MODULE
    printf '%s\n' security.protocol=SASL_PLAINTEXT "sasl.mechanism=$1" \
        "sasl.jaas.config=$module required username=\"$2\" password=\"$3\";"
}
