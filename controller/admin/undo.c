#include "controller/admin/undo.h"

#include <string.h>
#include "controller/admin/record.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"

#define NOTHING "nothing, "

const char undo_functions[] =
        "status=0 left=0 moves= moved= configs= late_throttle=none late_max_moves=none denies_by_default=\n"
        "skipped() { printf 'skipped, changed since: %s\\n' \"$1\" >&2; left=1; }\n"
        "failed() { printf 'failed: %s\\n' \"$1\" >&2; tail -n 1 .state/errors >&2; status=1; }\n"
        "# query COMMAND...: sets text to its output, and found unless its file does not exist. Other errors fail.\n"
        "# Only the command's own error proves that a file is absent: the cluster can remove it after a test such as\n"
        "# [ -e FILE ], and that test is also false for a file that cannot be read.\n"
        "query() {\n"
        "    found=1\n"
        "    text=$(LC_ALL=C \"$@\" 2>&1) || case $text in\n"
        "    *': No such file or directory' | *': Not a directory') found= text= ;;\n"
        "    *) printf '%s\\n' \"$text\" >&2; status=1; return 1 ;;\n"
        "    esac\n"
        "}\n"
        "absent() { query ls -d -- \"$1\" && [ -z \"$found\" ]; }\n"
        "empty_directory() { query ls -A -- \"$1/\" && [ -n \"$found\" ] && [ -z \"$text\" ]; }\n"
        "# cmp_failed FILE: follows a cmp that has failed, whose status is 1 only if it could read the file\n"
        "cmp_failed() { [ $? = 1 ] || [ -d \"$1\" ] || absent \"$1\" || failed \"cmp $1\"; false; }\n"
        "load() { query cat -- \"$1\" && text=$(printf %s \"$text\" | tr -d ' \\t\\r\\n'); }\n"
        "has() { load \"$1\" && case $text in *\"$2\"*) ;; *) false ;; esac; }\n"
        "lacks() { load \"$1\" && case $text in *\"$2\"*) false ;; esac; }\n"
        "# restore_acl FILE JSON DOCUMENT: adds the entry unless the file has it\n"
        "restore_acl() {\n"
        "    lacks \"$1\" \"$2\" || return 0\n"
        "    mkdir -p \"${1%/*}\" && printf '%s\\n' \"$3\" >>\"$1\" || failed \"adding $3 to $1\"\n"
        "}\n"
        "# remove_acl FILE JSON LINE: removes the entry if the file has it\n"
        "remove_acl() {\n"
        "    has \"$1\" \"$2\" || return 0\n"
        "    case $denies_by_default:$text in\n"
        "    :*\"[$2]\"*) printf 'kept, because %s may be open to all without it: %s\\n' \"$1\" \"$3\" >&2; left=1 ;;\n"
        "    *) printf '%s\\n' \"-$3\" >>\"$1\" || failed \"removing $3 from $1\" ;;\n"
        "    esac\n"
        "}\n"
        "# committed DIRECTORY LINE...: the group has these offsets\n"
        "committed() {\n"
        "    query cat -- \"$1/offsets\" || return\n"
        "    shift; printf '%s\\n' \"$text\" = \"$@\" | awk '$0 == \"=\" { wanted = 1; next }\n"
        "        !wanted { if ($3 != \"-\") at[$1, $2] = $3; next }\n"
        "        (($1, $2) in at ? at[$1, $2] \"\" : \"none\") != $3 { exit 1 }'\n"
        "}\n"
        "# remove_empty_group DIRECTORY: Kafka can drop such a group by itself at any time\n"
        "remove_empty_group() {\n"
        "    query cat -- \"$1/offsets\" && { [ -z \"$found\" ] || [ -n \"$text\" ] || rmdir \"$1\" || absent \"$1\"; "
        "}\n"
        "}\n"
        "# brokers FIELD PARTITION: one list of the assignment that was loaded last\n"
        "brokers() { printf '%s\\n' \"$text\" | sed -n 's/.*\"'\"$1\"'\":{[^}]*\"'\"$2\"'\":\\(\\[[^]]*]\\).*/\\1/p'; "
        "}\n"
        "# target TOPIC PARTITION REPLICAS: the partition has these replicas, or is moving to them\n"
        "target() {\n"
        "    load admin/reassign_partitions || return\n"
        "    case $text in *\"\\\"$1\\\",\\\"partition\\\":$2,\\\"replicas\\\":$3\"*) return 0 ;; esac\n"
        "    load \"brokers/topics/$1/.data\" && [ \"$(brokers partitions \"$2\")$(brokers removing_replicas \"$2\")\" "
        "= \"$3\" ]\n"
        "}\n"
        "# moves_end: waits for the moves that this script has started, so that they keep their throttle\n"
        "moves_end() {\n"
        "    for entry in $moved; do\n"
        "        ! has admin/reassign_partitions \"$entry\" || echo 'waiting for a move before its throttle goes' >&2\n"
        "        while has admin/reassign_partitions \"$entry\"; do cat .state/settled >/dev/null; sleep 1; done\n"
        "        lacks admin/reassign_partitions \"$entry\" || return\n"
        "    done\n"
        "    moved=\n"
        "}\n"
        "move() { moved=\"$moved \\\"$1\\\",\\\"partition\\\":$2,\"\n"
        "    configs=\"$configs config/topics/$1\"\n"
        "    moves=\"$moves,{\\\"topic\\\":\\\"$1\\\",\\\"partition\\\":$2,\\\"replicas\\\":$3}\"; }\n"
        "# borrow NAME VALUE: sets a limit that a plan had, unless this mount has its own or holds the write\n"
        "borrow() {\n"
        "    [ \"$2\" != none ] || return 0\n"
        "    limited=1\n"
        "    own=$(cat \".state/admin/$1\") || return\n"
        "    [ \"$own\" = none ] || return 0\n"
        "    if echo \"$2\" >\".state/admin/$1\"; then borrowed=\"$borrowed $1\"\n"
        "    else grep -qs \"^[0-9a-f]* .state/admin/$1: \" .state/held/*; fi\n"
        "}\n"
        "# reassign THROTTLE MAX_MOVES: starts the moves, and waits for them if they have limits\n"
        "reassign() {\n"
        "    limited= borrowed=\n"
        "    [ -z \"$moves\" ] || {\n"
        "        borrow throttle \"$1\" && borrow max_moves \"$2\" &&\n"
        "            printf '{\"version\":1,\"partitions\":[%s]}\\n' \"${moves#,}\" >admin/reassign_partitions\n"
        "    } || failed reassignment\n"
        "    moves=\n"
        "    [ -z \"$limited\" ] || moves_end || return\n"
        "    for name in $borrowed; do echo none >\".state/admin/$name\" || failed \"echo none > .state/admin/$name\"; "
        "done\n"
        "}\n"
        "# restore NAME VALUE OLD: a limit belongs to one mount, so another mount has nothing to restore\n"
        "restore() {\n"
        "    step=\"echo $3 > .state/admin/$1\"\n"
        "    own=$(cat \".state/admin/$1\") || { failed \"$step\"; return; }\n"
        "    case $own in\n"
        "    \"$2\") { [ \"$2\" = none ] || moves_end; } && echo \"$3\" >\".state/admin/$1\" || failed \"$step\" ;;\n"
        "    none | \"$3\") ;;\n"
        "    *) echo \"kept the $1 of this mount: $own\" >&2 ;;\n"
        "    esac\n"
        "}\n"
        "# find_throttled: sets throttled to those of the configs that have a throttle\n"
        "find_throttled() {\n"
        "    throttled=$(printf '%s\\n' $configs | sort -u | xargs grep -ls 'throttled[.][a-z]*\" *: *\"[^\"]')\n"
        "    [ -n \"$throttled\" ]\n"
        "}\n"
        "# report_throttle: the mount removes its throttle a moment after the last move has ended\n"
        "report_throttle() {\n"
        "    [ -n \"$configs\" ] && find_throttled || return 0\n"
        "    [ -n \"$moved\" ] || { cat .state/settled >/dev/null; find_throttled; } || return 0\n"
        "    echo 'a throttle is still set in the cluster:' $throttled >&2\n"
        "    left=1\n"
        "}\n";

char *undo_write_command(const char *data, size_t len, const char *redirection, const char *file)
{
    /* Uses echo only for one plain line, because shells differ in how echo treats options and backslashes. */
    bool echoes = len > 1 && data[len - 1] == '\n' &&
                  (data[0] != '-' || (g_ascii_isalpha(data[1]) && strspn(data, "-neE") < len - 1));
    for (size_t i = 0; echoes && i < len - 1; i++)
        echoes = g_ascii_isprint(data[i]) && data[i] != '\\';
    g_autoptr(GString) text = g_string_new(NULL);
    for (size_t i = 0; i < len - echoes; i++)
        if (g_ascii_isprint(data[i]) && data[i] != '\\')
            g_string_append_c(text, data[i]);
        else
            g_string_append_printf(text, "\\0%03o", (unsigned char)data[i]);
    g_autofree char *word = text_shell_word(text->str), *target = text_shell_word(file);
    return g_strdup_printf("%s %s %s %s", echoes ? "echo" : "printf %b", word, redirection, target);
}

void undo_require(GString *condition, const char *test, const char *file, const char *json)
{
    g_auto(GStrv) pieces = g_strsplit_set(json, " \t\r\n", -1);
    g_autofree char *compact = g_strjoinv("", pieces), *text = text_shell_word(compact), *name = text_shell_word(file);
    g_string_append_printf(condition, "%s%s %s %s", condition->len > 0 ? " &&\n    " : "", test, name, text);
}

void undo_require_same_topic(GString *condition, struct mirror *m, const char *topic)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    g_autofree char *file = g_strdup_printf("brokers/topics/%s/.data", topic);
    undo_require(condition, t ? "has" : "lacks", file, t && t->topic_id[0] ? t->topic_id : "partitions");
}

void undo_add(struct plan *plan, const char *command, const char *lines)
{
    struct record *r = plan->record;
    g_autofree char *script = r->steps, *logged = r->command;
    r->alters_cluster = r->has_effect = true;
    r->steps = g_strconcat(script ? script : "", lines, NULL);
    /* The log gets either commands or a reason, never both, so that the commands can be pasted into a shell. */
    if (!logged || g_str_has_prefix(logged, NOTHING))
        r->command = g_strdup(command);
    else
        r->command = g_str_has_prefix(command, NOTHING) ? g_strdup(logged) : g_strconcat(logged, "; ", command, NULL);
}

void undo_step(struct plan *plan, const char *condition, const char *command)
{
    g_autofree char *name = text_shell_word(text_clip(command));
    g_autofree char *lines =
            g_strdup_printf("if %s\nthen %s || failed %s\nelse skipped %s\nfi\n", condition, command, name, name);
    undo_add(plan, command, lines);
}

void undo_watch_throttle(struct plan *plan, const char *file)
{
    g_autofree char *word = text_shell_word(file), *steps = plan->record->steps;
    plan->record->steps = g_strdup_printf("%sconfigs=\"$configs \"%s\n", steps, word);
}

void undo_limit(struct plan *plan, const char *name, const char *before, const char *after, bool during_moves)
{
    struct record *r = plan->record;
    g_autofree char *command = g_strdup_printf("echo %s > .state/admin/%s", before, name);
    g_autofree char *step = g_strdup_printf("restore %s %s %s\n", name, after, before);
    undo_add(plan, command, step);
    /* Do not count a limit as a change of the cluster. It acts only through moves, which have their own records. */
    r->alters_cluster = false;
    if (!during_moves || strcmp(before, "none") != 0)
        return;
    r->kind = UNDO_LATE_THROTTLE;
    r->first_step = g_strdup_printf("\nlate_%s=%s # for the plans that were running when it was set\n", name, after);
}

char *undo_comment_line(const char *text)
{
    GString *line = g_string_new("# ");
    text_append_printable(line, text, strlen(text));
    g_string_append_c(line, '\n');
    return g_string_free(line, FALSE);
}

char *undo_left_out(const char *command, const char *why)
{
    g_autofree char *reason = g_strconcat(UNDO_LEFT_OUT, why, NULL);
    g_autofree char *first = undo_comment_line(reason), *second = command ? undo_comment_line(command) : NULL;
    return g_strconcat(first, second, NULL);
}

void undo_comment(struct plan *plan, const char *command, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *why = g_strdup_vprintf(fmt, args);
    va_end(args);
    g_autofree char *nothing = g_strconcat(NOTHING, why, NULL), *lines = undo_left_out(command, why);
    undo_add(plan, command ? command : nothing, lines);
}

void undo_nothing(struct plan *plan, const char *why)
{
    g_autofree char *nothing = g_strconcat(NOTHING, why, NULL), *line = undo_comment_line(why);
    bool alters_cluster = plan->record->alters_cluster, has_effect = plan->record->has_effect;
    undo_add(plan, nothing, line);
    plan->record->alters_cluster = alters_cluster;
    plan->record->has_effect = has_effect;
}
