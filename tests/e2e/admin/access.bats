# ACL lines, passwords and log levels, on a hosted cluster and on kafka:// in front of one.
# bats file_tags=asan
# shellcheck disable=SC2016 # held evaluates its script
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held

F=kafka-acl/Topic/t U=config/users/u/.data

setup() {
    new_cluster "${AUTHORIZER[@]}"
    H=$M
}

begin() {
    start_kafkafs "$@"
    cd "$M" || return
    mkdir -p kafka-acl/Topic config/users/u
}
# The hosted cluster is then at $H.
begin_bootstrap() {
    start_hosted -o notify
    M=$H topic t '{"0":[1]}'
    M=$H settle
    start_proxy
    begin "$@"
}

# add FILE LINE...: with one write(2)
add() { at_once "${@:2}" >>"$1"; }
entries() { is "$(cut -d ' ' -f 2- "$H/.state/tables/acls" | sort | paste -sd '|')" "$1" entries; }
# is_password BITS ITERATIONS PASSWORD
is_password() {
    python3 -I - "$H/$U" "$@" <<'PYTHON'
import base64, hashlib, hmac, json, sys
file, bits, iterations, password = sys.argv[1:]
stored = dict(field.split('=', 1) for field in json.load(open(file))['config'][f'SCRAM-SHA-{bits}'].split(','))
salted = hashlib.pbkdf2_hmac(f'sha{bits}', password.encode(), base64.b64decode(stored['salt']), int(iterations))
assert stored['iterations'] == iterations
assert base64.b64decode(stored['server_key']) == hmac.digest(salted, b'Server Key', f'sha{bits}')
PYTHON
}
keeps_secret() {
    settle
    run -1 grep -rlsa hunter2 .state/{errors,events} config "$H/config" "$W/cluster" "$W/daemon.log" "$@"
}

acl_lines() {
    refused "$ENOENT" add $F '-Allow Read * User:a'
    refused "$EINVAL" add $F 'Allow Read * User:a' 'Allow Raed * User:b'
    is "$(ls kafka-acl/Topic)" ''
    add $F $'\xef\xbb\xbfAllow\tRead\t*\tUser:a\r' 'deny WRITE 0:0:0:0:0:0:0:1 User:CN=B c,O=d'
    acls 'User:} Allow' | gojq . | exact_dd bs=7 >>$F
    local all='Allow Read * User:a|Allow Read * User:}|Deny Write 0:0:0:0:0:0:0:1 User:CN=B c,O=d'
    entries "$all"

    refused "$ENOENT" add $F 'Allow Read * User:new' '-Allow Write * User:a'
    reason 'has no entry "Allow Write * User:a"'
    refused "$EINVAL" eval '{ echo Allow; echo "Allow Read * User:later"; } >>$F'
    refused "$EINVAL" eval 'echo Allow Read * User:unquoted >>$F'
    refused "$EINVAL" put_line $F 'Allow Read * User:replaced'
    reason 'must be appended, with >>'
    begin_command
    { printf 'Allow Read * '; printf User:cut; } >>$F
    until_says '*has no newline*' reasons .
    entries "$all"
    printf 'Allow Read * User:whole' >>$F
    { printf %s '-Allow Read * User:who'; /bin/true; echo le; } >>$F
    refused "$EINVAL" eval "printf 'Allow Read' | busybox dd >>$F"
    entries "$all"

    {
        echo '-Deny Write 0:0:0:0:0:0:0:1 User:CN=B c,O=d'
        at_once '-Allow Read * User:a' '-Allow Read * User:}'
        echo 'Allow All * User:again'
    } >>$F
    entries 'Allow All * User:again'
    begin_command
    add $F '-Allow All * User:again'
    reason 'the last entry was removed'
    [ ! -e $F ]
    mkdir -p kafka-acl-extended/prefixed/Group
    add kafka-acl-extended/prefixed/Group/g 'Allow Read * User:a'
    is "$(<"$H/.state/tables/acls")" 'kafka-acl-extended/prefixed/Group/g Allow Read * User:a'
}

passwords() {
    local line='SCRAM-SHA-512=[password=hunter2]' file before
    add $U "$line" producer_byte_rate=5 $'SCRAM-SHA-256 = [iterations=5000,password=hunter2 ,="]]\r'
    is_password 512 4096 hunter2
    is_password 256 5000 'hunter2 ,="]'
    before=$(<"$H/$U")
    refused "$EINVAL" add $U producer_byte_rate=6 "$line" bad
    refused "$EINVAL" eval '{ echo bad; echo "$line"; } >>$U'
    refused "$EINVAL" eval '{ echo "${line/512/1}"; echo producer_byte_rate=6; } >>$U'
    begin_command
    { printf %s "${line%]}"; printf ']'; } >>$U
    until_says '*has no newline*' reasons .
    { printf %s "${line%]}"; printf ']'; } >$U
    is "$(<"$H/$U")" "$before"
    printf %s "${line/2]/2-alone]}" >>$U
    is_password 512 4096 hunter2-alone
    for file in config/{topics/t,brokers/1,clients/u} $F admin/reassign_partitions; do
        run ! add "$file" "$line"
    done
    add $U -SCRAM-SHA-256
    is "$(field "$H/$U" '.config | keys')" SCRAM-SHA-512,producer_byte_rate
}

@test "a hosted cluster takes ACL lines and passwords, and refuses log levels" {
    begin
    acl_lines
    passwords
    keeps_secret

    refused "$EINVAL" add config/brokers/1 kafka.controller=DEBUG
    reason '--entity-type broker-loggers --entity-name 1 --add-config kafka.controller=DEBUG'
    refused "$EINVAL" put_line 'config/brokers/<default>' root=WARN
    refused "$EINVAL" put_line config/brokers/1 '{"version":1,"config":{"root":"WARN"}}'
    reason 'broker-loggers --entity-name 1 --add-config root=WARN'
    [ ! -e config/brokers/1 ]

    # a first document is stored as it is, and a broken one is not overwritten
    acls 'User:a Allow' | gojq . | tee "$W/pretty" >>$F
    cmp $F "$W/pretty"
    cd /
    stop_kafkafs
    begin -o raw
    put_line $F '{"version":1,"acls":['
    cd /
    stop_kafkafs
    begin
    refused "$EINVAL" add $F 'Allow Read * User:b'
    reason 'replace the whole value'
}

@test "text that only looks like a password is stored as it is" {
    begin
    refused "$EPERM" put_line config/users/u/data 'SCRAM-SHA-512=[password=hunter2]'
    run -1 grep hunter2 .state/errors
    mkdir consumers/g
    put_line consumers/g/.data 'SCRAM-SHA-512=[password=hunter2]'
    reason 'is stored in clear text'
    put_line config/brokers/1 '{"version":1,"config":{"my.a":"[password=hunter2]"}}'
    add config/brokers/1 'my.b=login[password=hunter2]' scram-sha-512=on scram-sha-512-plugin.enabled=true
    is "$(field config/brokers/1 '.config | length')" 4
    settle
    run -1 grep hunter2 .state/{errors,events} "$W/daemon.log"
}

# bats test_tags=slow
@test "kafka:// takes ACL lines and passwords, with undo" {
    begin_bootstrap -o write,refresh=0
    acl_lines
    passwords
    keeps_secret .state/undo
    grep -q '^# not undone: the old value of SCRAM-SHA-256 is secret' .state/undo

    # a line does not rest on what the mount has seen
    add $F 'Allow Read * User:a'
    add "$H/$F" 'Allow Read * User:other'
    add $F 'Allow Read * User:b'
    run -1 sh .state/undo
    is "$(field "$H/$F" '[.acls[].principal]')" User:other
    add $F "Deny Read * User:it's"
    eval "$(sed -n '$s/.*what undoes it: //p' <(grep 'what undoes it' .state/events))"
    is "$(field "$H/$F" '[.acls[].principal]')" User:other
}

@test "-o confirm holds what takes access away" {
    begin -o confirm
    held '*locks all other users out*' 'add $F "Allow Read * User:a"'
    [ ! -e $F ]
    confirm "$ID"
    add $F 'Allow Read * User:b'
    held '*User:a loses Read from any host; afterwards *; covers 1 line*' 'add $F "-Allow Read * User:a"'
    refused "$ENOENT" add $F '-Allow Read * User:typo'
    holds "$ID"
    add $F 'Allow Read * User:a'
    holds
    held '*User:a loses Read*User:c is denied All*' 'add $F "-Allow Read * User:a" "Deny All * User:c"'
    confirm "$ID"
    entries 'Allow Read * User:b|Deny All * User:c'

    local first
    add $U 'SCRAM-SHA-512=[password=hunter2-old]'
    held '*user u loses its credential SCRAM-SHA-512 for a new one*' 'add $U "SCRAM-SHA-512=[password=hunter2-typo]"'
    first=$ID
    held '*' 'add $U "SCRAM-SHA-512=[password=hunter2-typo]"'
    holds "$first"
    held '*' 'add $U "SCRAM-SHA-512=[password=hunter2-new]"'
    [ "$ID" != "$first" ]
    holds "$ID"
    keeps_secret .state/{held,undo}
    is_password 512 4096 hunter2-old
    confirm "$ID"
    is_password 512 4096 hunter2-new
    printf %s 'SCRAM-SHA-512=[password=hunter2-alone]' >$U
    confirm "$(ls .state/held)"
    is_password 512 4096 hunter2-alone
    held '*user u loses its credential SCRAM-SHA-512' 'add $U -SCRAM-SHA-512'

    echo 'SCRAM-SHA-512=[password=hunter2]' >notes # a file that Kafka does not read keeps any text
    rm notes
    run -1 grep hunter2 .state/{events,undo}
}

@test "access that can have no effect gets a warning" {
    local file line why
    begin -o guard
    mkdir -p kafka-acl/Group config/users/j%C3%BCrgen
    add $F 'Deny Read 0:0:0:0:0:0:0:1 User:a' 'Deny Write 192.0.2.1 User:a' 'Allow All * User:a'
    add $U 'SCRAM-SHA-512=[password=p]'
    add $F 'Deny Read * User:CN=a b' 'Deny Read * User:CN=a,OU=urn:b c:d' 'Deny Read * User:Super User'
    run ! grep -E 'matches no|has no operation|can log in' .state/errors
    while IFS='|' read -r file line why; do
        add "$file" "$line"
        grep "WARN .*$why" .state/errors
    done <<'END'
kafka-acl/Topic/t|Allow IdempotentWrite * User:a|no operation IdempotentWrite
kafka-acl/Topic/t|Deny Write * User:CN=a b Group:y|"User:CN=a b Group:y" probably matches nobody
kafka-acl/Group/g|Deny Write * User:a|no operation Write
config/users/j%C3%BCrgen/.data|SCRAM-SHA-512=[password=p]|nobody can log in
END
    grep -F '"User:CN=a b Group:y"' $F
}
