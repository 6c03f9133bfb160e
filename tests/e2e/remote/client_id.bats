# client.id of --command-config, as tests/lib/kafka_proxy.py receives it.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
    start_kafkafs
    H=$M start_proxy
    cd "$W" || return
    echo anna >"$P/expect.SaslAuthenticate"
}

# sends LINE ID: with this line in the file, the first request of each kind has this id. Its length is at offset 8.
sends() {
    local file
    rm -f "$P"/bytes.*
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN sasl.username=anna sasl.password=x "$1" >client
    "$KAFKAFS" --dump --command-config=client "$C" >/dev/null 2>err
    for file in "$P"/bytes.{ApiVersions,SaslAuthenticate,Metadata} "$P"/bytes.*; do
        is "$(tail -c +11 "$file" | head -c $(($(od -An -j8 -N2 -tu2 --endian=big "$file"))))" "$2" "$file"
    done
}

@test "client.id is in the header of each request" {
    sends '' kafkafs
    sends 'client.id=ops,ws_az=zürich-1' 'ops,ws_az=zürich-1'
}

@test "an empty client.id, or one that does not fit the header, leaves the default" {
    local longest
    longest=$(printf '%032767d' 0)
    sends client.id= kafkafs
    sends "client.id=$longest" "$longest"
    is "$(grep -c client.id err)" 0
    sends "client.id=${longest}0" kafkafs
    grep -q '^kafkafs: client: client.id=0*.*: longer than 32767 bytes; the default, kafkafs, is used$' err
}
