# Shared by make-data and the tests, so that the old and the current program are read in the same way.

STAT_FIELDS=(czxid mzxid pzxid ctime mtime version cversion ephemeralOwner dataLength numChildren)

# Rust's cksum doubles each backslash in a name, and marks that line with one at its start.
unescape_names() {
    sed '/^\\/ { s///; s/\\\\/\\/g }'
}

# show_tree MOUNTPOINT: one sorted line for each file's type, checksum and extended attributes.
show_tree() (
    set -o pipefail
    cd "$1" || exit
    IFS='|'
    {
        find . -printf '%p type=%y\n' &&
            find . -type f -exec cksum {} + | unescape_names | sed -E 's/^([0-9]+) ([0-9]+) (.*)/\3 cksum=\1 size=\2/' &&
            getfattr --absolute-names -R -d -e text -m "^user\\.zk\\.(path|${STAT_FIELDS[*]})\$" . |
            # From version 2.6 on, getfattr leaves out the leading "./".
            awk '/^# file: / { file = substr($0, 9); if (file !~ /^\.($|\/)/) file = "./" file; next } NF { print file, $0 }'
    } | LC_ALL=C sort
)

# show_managed MOUNTPOINT: the topics, ACLs and quotas of a hosted cluster, without the help of --save and without passwords.
show_managed() (
    set -o pipefail
    cd "$1" || exit
    {
        jq -cS '.topics | to_entries[]' .state/admin/topics &&
            cat .state/tables/acls &&
            find config/{clients,ips,users} -type f -exec jq -r '.config | to_entries[]
                | select(.key | startswith("SCRAM") | not) | "\(input_filename) \(.key)=\(.value)"' {} +
    } | LC_ALL=C sort
)

# show_undoable MOUNTPOINT: the same, and the brokers' configs, the assignments and the committed offsets with their metadata.
show_undoable() (
    set -o pipefail
    show_managed "$1" && cd "$1" || exit
    {
        find config/brokers -type f -exec jq -r '.config | to_entries[] | "\(input_filename) \(.key)=\(.value)"' {} + &&
            jq -r '"\(input_filename) \(.partitions | to_entries | sort_by(.key) | map(.value))"' brokers/topics/*/.data &&
            grep -r . consumers
    } | LC_ALL=C sort
)
