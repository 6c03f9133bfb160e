# Text as people save it gives the clean result, or a refusal that names the cause.
load ../../lib/mount

PLAN='{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[3,2]}]}'
PROVIDER=org.apache.kafka.common.config.provider

setup() {
    new_cluster
    TREE=$(dirname "$(realpath "$KAFKAFS")")/tests/unit/check_tree
}

# Each of these saves stdin in another way.
marked() { printf '\xef\xbb\xbf' && cat; }
crlf() { sed 's/$/\r/'; }
spaced() { sed 's/$/\n/'; }
windows() { spaced | crlf | marked; }
cr() { tr '\n' '\r'; }
utf16() { crlf | iconv -f UTF-8 -t UTF-16; }
utf16be() { marked | iconv -f UTF-8 -t UTF-16BE; }

# copy TO [BYTES]: writes stdin in pieces of that size.
copy() {
    dd of="$1" bs="${2:-64k}" iflag=fullblock status=none
}

append() {
    dd of="$1" bs="${2:-64k}" iflag=fullblock oflag=append conv=notrunc status=none
}

@test "a dump is the same tree, however it was saved" {
    "$TREE" quota-text >"$W/clean"
    "$KAFKAFS" --dump "$W/clean" >"$W/expected"
    "$KAFKAFS" --load "$W/loaded" <"$W/clean"
    aligned() { sed -E 's/ (czxid|mzxid|data)=/ \t \1=/g'; }
    for way in windows cr aligned; do
        "$way" <"$W/clean" >"$W/$way"
        "$KAFKAFS" --dump "$W/$way" | cmp - "$W/expected"
        "$KAFKAFS" --load "$W/$way.loaded" <"$W/$way"
        cmp <("$KAFKAFS" --dump "$W/$way.loaded") <("$KAFKAFS" --dump "$W/loaded")
    done
}

@test "a dump, a broker file or an ignore file in another encoding is refused, and the reason names that" {
    "$TREE" quota-text >"$W/dump"
    for encoding in UTF-16 UTF-16LE UTF-32; do
        iconv -f UTF-8 -t $encoding <"$W/dump" >"$W/wide"
        run -1 "$KAFKAFS" --load "$W/loaded" <"$W/wide"
        [[ $output == *'not UTF-8, but UTF-16, UTF-32'* ]]
        [ ! -e "$W/loaded" ]
        run -2 "$KAFKAFS" --check "$W/wide"
        [[ $output == *'not UTF-8, but UTF-16, UTF-32'* ]]
    done
    printf '# known\n# Z\xfcrich\n' >"$W/ignore"
    run -2 "$KAFKAFS" --check "$W/dump" --ignore="$W/ignore"
    [[ $output == *'ignore: line 2 is not UTF-8'* ]]
    broker_file 4 | iconv -f UTF-8 -t UTF-32 >"$C/4.properties"
    start_kafkafs
    grep -F '4.properties: the text is not UTF-8' "$M/.state/errors"
}

@test "a dump that an editor saved as Latin-1 is named" {
    run -0 "$KAFKAFS" --load "$W/loaded" <<<$'/\n/a data=Z\xfcrich'
    [[ $output == *"line 2 of the dump is not UTF-8"* ]]
    run -0 "$KAFKAFS" --load "$W/clean" <<<$'/\n/a data=Z\xc3\xbcrich'
    is "$output" ''
}

@test "a broker file gives the same broker, however it was saved" {
    latin1() { iconv -f UTF-8 -t ISO-8859-1; }
    id=3
    for way in windows cr utf16 utf16be latin1; do
        id=$((id + 1))
        { echo $'broker.rack \t=  Z\xc3\xbcrich' && broker_file "$id"; } | "$way" >"$C/$way.properties"
    done
    start_kafkafs
    for id in 4 5 6 7 8; do
        is "$(jq -r .rack "$M/brokers/ids/$id")" $'Z\xc3\xbcrich'
    done
}

@test "an existing log dir with a name that is not UTF-8 stays the log dir" {
    dir=$W/Z$'\xfc'rich
    mkdir "$dir"
    { broker_file 4 | grep -v ^log.dirs && echo "log.dirs=$dir"; } >"$C/4.properties"
    start_kafkafs
    [ -f "$dir/meta.properties" ]
    stop_kafkafs
    grep -qF "$dir" "$C/metadata/brokers"
    start_kafkafs
    is "$(broker_state 4)" running
}

@test "a byte order mark does not hide the cluster id of another cluster's log dir" {
    mkdir -p "$D/3"
    printf '%s\n' cluster.id=AAECAwQFBgcICQoLDA0ODw broker.id=3 version=0 | windows >"$D/3/meta.properties"
    start_kafkafs
    [[ $(broker_state 3) == failed:*'belongs to cluster AAECAwQFBgcICQoLDA0ODw'* ]]
}

@test "an ignore file may have columns, comments and Windows line ends, and a line without effect is named" {
    "$TREE" quota-text >"$W/dump"
    for way in cat windows utf16; do
        "$way" <<<$'quota-text \t /config/users/anna\t# agreed' >"$W/ignore"
        run -0 --separate-stderr "$KAFKAFS" --check "$W/dump" --ignore="$W/ignore"
        [[ $output == *"(and 1 accepted)"* ]]
        is "${stderr-}" ''
    done
    printf '# known\nquota-txet /config/users/anna\n' >"$W/ignore"
    run -1 "$KAFKAFS" --check "$W/dump" --ignore="$W/ignore"
    [[ $output == *"ignore: line 2 matches no finding"* ]]
}

# bats test_tags=slow
@test "lines and JSON with a byte order mark and CRLF are stored clean, in pieces of any size" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    for size in 1 2 64k; do
        printf 'log.retention.ms \t= 5%s\n! a comment\nnum.io.threads=9\n' "${size%k}" | windows >"$W/lines"
        for write in copy append; do
            put_line "$M/config/brokers/1" '{"version":1,"config":{}}'
            "$write" "$M/config/brokers/1" "$size" <"$W/lines"
            is "$(jq -cS .config "$M/config/brokers/1")" "{\"log.retention.ms\":\"5${size%k}\",\"num.io.threads\":\"9\"}"
        done
        printf '{"version":1,\n"config":{"retention.ms":"7%s"}}\n' "${size%k}" >"$W/json"
        crlf <"$W/json" | marked | copy "$M/config/topics/t" "$size"
        cmp "$M/config/topics/t" "$W/json"
    done
    windows <<<"$PLAN" | copy "$M/admin/reassign_partitions"
    settle
    is "$(assigned t 0)" 3,2
    mkdir -p "$M/consumers/g/offsets/t"
    crlf <<<42 | marked | copy "$M/consumers/g/offsets/t/0" 1
    is "$(cat "$M/consumers/g/offsets/t/0")" 42
}

@test "UTF-16 and CR alone are named when they are written, and change nothing" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    put_line "$M/config/brokers/1" num.io.threads=9
    utf16 <<<"$PLAN" >"$W/plan"
    utf16 <<<log.retention.ms=5 >"$W/lines"
    refused "$EINVAL" copy "$M/admin/reassign_partitions" <"$W/plan"
    reason 'the text is not UTF-8, but UTF-16'
    for write in copy append; do
        refused "$EINVAL" "$write" "$M/config/brokers/1" <"$W/lines"
        reason 'the text is not UTF-8, but UTF-16'
    done
    refused "$EINVAL" put "$M/config/brokers/1" $'my.plugin.a=1\rmy.plugin.b=2\r'
    reason 'a line ends with CR alone'
    is "$(jq -c .config "$M/config/brokers/1")" '{"num.io.threads":"9"}'
}

@test "the output of --generate is refused as two plans, and its last line is taken" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    printf '%s\n' 'Current partition replica assignment' "${PLAN/3,2/1,2}" '' \
        'Proposed partition reassignment configuration' "$PLAN" >"$W/generated"
    grep version "$W/generated" >"$W/both"
    for file in generated both; do
        refused "$EINVAL" copy "$M/admin/reassign_partitions" <"$W/$file"
        reason 'contains two plans'
    done
    { head -n 3 "$W/generated" && echo 'Save this to use as the --reassignment-json-file option during rollback'; } >"$W/executed"
    refused "$EINVAL" copy "$M/admin/reassign_partitions" <"$W/executed"
    reason 'To roll back, write only its line of JSON'
    refused "$EINVAL" put_line "$M/admin/reassign_partitions" "$PLAN}"
    reason 'line 1, column'
    tail -n 1 "$W/generated" >"$M/admin/reassign_partitions"
    settle
    is "$(assigned t 0)" 3,2
}

@test "the forms of --add-config are understood or refused" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    echo 'cleanup.policy=[compact,delete]' | append "$M/config/topics/t" 1
    is "$(jq -r '.config["cleanup.policy"]' "$M/config/topics/t")" compact,delete
    ext=listener.name.ext
    while IFS='|' read -r entity line why; do
        refused "$EINVAL" append "$M/config/$entity" <<<"$line"
        reason "$why"
    done <<LINES
brokers/1|$ext.ssl.keystore.location=a.p12,$ext.ssl.keystore.pasword=sesame|another setting follows a comma
brokers/1|$ext.ssl.keystore.location=a.p12 $ext.ssl.keystore.password=sesame|another setting follows a blank
brokers/1|$ext.ssl.keystore.location=a.p12; $ext.ssl.keystore.password=sesame|another setting follows a semicolon
brokers/1|$ext.ssl.keystore.location=a.p12 sensitive=false synonyms={}|the output of kafka-configs.sh --describe
brokers/1|$ext.ssl.keystore.password=[sesame]|would drop the [brackets]
brokers/1|$ext.plain.sasl.jaas.config=Module required \\|a backslash does not continue
brokers/1|my.plugin.list=[a,b]|would drop the [brackets]
brokers/1|'log.retention.ms=5'|U+0027
topics/t|cleanup.policy=[compact],retention.ms=5|another setting follows a comma
topics/t|cleanup.policy=[]|would drop the [brackets]
users/anna|SCRAM-SHA-256=[password=sesame],SCRAM-SHA-512=[password=sesame]|one setting per line
LINES
    run -1 grep -r sesame "$M/config" "$M/.state/errors"
    while read -r line; do
        echo "$line" >>"$M/config/brokers/1"
        is "$(jq -r --arg key "${line%%=*}" '.config[$key]' "$M/config/brokers/1")" "${line#*=}"
    done <<LINES
my.plugin.list=["a","b"]
my.plugin.options=a.b=1,c.d=2
my.plugin.name=CN=anna,O=shop
$ext.ssl.keystore.location=/keys/a b,c=d.p12
LINES
}

@test "a broker that is started later warns of the misspelt keys in its file" {
    start_kafkafs
    printf '%s\n' log.retention.hour=1 num.partition=2 >>"$C/server-2.properties"
    broker_file 4 num.partition=2 >"$C/server-4.properties"
    kill_broker 2
    kill_broker 3
    start_broker 2
    start_broker 3
    start_broker 4
    is "$(sed -n 's,.*WARN .*/server-\(.\).properties: \(.*\) is not a broker setting.*,\1:\2,p' "$M/.state/errors" | xargs)" \
        '2:log.retention.hour 2:num.partition 4:num.partition'
}

@test "settings and fields without effect get a warning" {
    printf '%s\n' log.retention.hour=1 retention.ms=5 my.plugin.size=1 >>"$C/server-1.properties"
    printf '%s\n' num.partitions=2 num.partitions=3 >>"$C/server-2.properties"
    start_kafkafs
    is "$(grep -c 'server-1.properties: .* has no effect' "$M/.state/errors")" 2
    grep -q 'log.retention.hour is not a broker setting .* log.retention.hours?' "$M/.state/errors"
    grep -q 'retention.ms is not a broker setting .* log.retention.ms?' "$M/.state/errors"
    topic t '{"0":[1,2]}'
    echo log.retension.ms=5 >>"$M/config/brokers/1"
    reason 'did you mean log.retention.ms?'
    settle
    stop_kafkafs
    run -0 "$KAFKAFS" --check "$C"
    [[ $output == *"log.retention.hour is not a broker setting"* ]]
    [[ $output == *"sets num.partitions again, so its earlier value has no effect"* ]]
}

@test "credentials that the protocol does not use get a warning" {
    start_kafkafs
    printf '%s\n' security.protcol=SASL_SSL sasl.username=anna sasl.password=sesame >"$W/client.properties"
    address=kafka://$(jq -r '"\(.host):\(.port)"' "$M/brokers/ids/1")
    run "$KAFKAFS" --check --command-config="$W/client.properties" "$address"
    [[ $output == *"sasl.username has no effect with security.protocol=PLAINTEXT"* ]]
}

# shellcheck disable=SC2016
@test "config providers give a broker its id, rack and log dir; one that cannot is named" {
    mkdir "$C/secrets"
    echo north >"$C/secrets/rack"
    echo id=4 >"$C/secrets/ids"
    { broker_file 4 | grep -v -e ^broker.id -e ^log.dirs && printf '%s\n' config.providers=env,file,dir \
        "config.providers.env.class=$PROVIDER.EnvVarConfigProvider" \
        "config.providers.file.class=$PROVIDER.FileConfigProvider" \
        "config.providers.dir.class=$PROVIDER.DirectoryConfigProvider" \
        'broker.id=${file:secrets/ids:id}' 'broker.rack=${dir:secrets:rack}' 'log.dirs=${env:KAFKA_DATA}/4' \
        'ssl.key.password=${file:/elsewhere:password}'; } >"$C/provided.properties"
    KAFKA_DATA=$W/data start_kafkafs
    is "$(jq -r .rack "$M/brokers/ids/4")" north
    [ -f "$W/data/4/meta.properties" ]
    grep -q 'ssl.key.password: cannot resolve .* /elsewhere: No such file' "$M/.state/errors"
    stop_kafkafs
    start_kafkafs
    [[ $(broker_state 4) == failed:*'log.dirs: cannot resolve ${env:KAFKA_DATA}'* ]]
}

@test "what Kafka accepts in a broker file is accepted" {
    broker_file 4 inter.broker.protocol.version=2.8.1.5 controlled.shutdown.max.retries=-1 \
        leader.imbalance.per.broker.percentage=-1 >"$C/odd.properties"
    start_kafkafs
    is "$(broker_state 4)" running
    "$TREE" '' >"$W/dump"
    printf '%s\n' node.id=5000 process.roles=broker inter.broker.protocol.version=3.9.1-ccs log.dirs=l >"$W/kraft.properties"
    run -0 "$KAFKAFS" --check --fail-on= "$W/dump" -b "$W/kraft.properties"
}
