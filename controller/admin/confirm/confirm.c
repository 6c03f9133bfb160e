#include "controller/admin/confirm/confirm.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/confirm/held_writes.h"
#include "fs/base/encoding.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* A line of `.state/errors` has at most 64 KiB. */
enum { MAX_LOGGED_TEXT = 60000 };

static const char *path_of(const struct request *r)
{
    return r->new_path ? r->new_path : r->path;
}

/* Plans the request with the review. Returns false, and an empty plan, if the review has stopped the request. */
static bool plan_reviewed(
        const struct request_planner *planner, const struct request *request, struct review *review, struct plan *ret)
{
    planner->plan(planner->ctx, request, review, ret);
    /* A transaction can consist of several operations, so the decision is made when it is complete. */
    bool stopped = review_holds(review, ret->type == PLAN_REFUSE);
    if (stopped && ret->type != PLAN_REFUSE)
        review_keep_warnings(review, ret->reason);
    if (stopped)
        plan_clear(ret);
    return !stopped;
}

/* ---- a new request ---- */

static void discard_overlapping(const struct admin *a, const struct review *review, bool except_same)
{
    g_autoptr(GPtrArray) discarded = held_writes_supersede(a->held, review, except_same);
    for (guint i = 0; i < discarded->len; i++) {
        const struct held_write *w = discarded->pdata[i];
        journal_error(a->errors, 0, path_of(&w->request), "the held write %s was discarded for a newer write", w->id);
    }
}

/* Adds "covers N lines" to the preview. Lines are reviewed as they arrive, so the user must check that N is all that
 * they meant to write. One line is mentioned only for an ACL file, where the next line often replaces what this one
 * removes. */
static void describe_line_count(const struct request *request, struct review *review)
{
    struct acl_resource resource;
    if (request->type != REQ_APPEND && !request->dry_run)
        return;
    size_t n = request_count_lines(request);
    if (n > 1 || (request->context != CONTEXT_STATE && acl_resource_of(request->path, &resource)))
        review_result(review, "covers %zu line%s", n, n == 1 ? "" : "s");
}

/* Completes the review, and returns the text that the user gets to see. */
static char *finish_review(const struct admin *a, struct review *review)
{
    g_autoptr(GPtrArray) all = review->limits.role == LIMITS_USED ? held_writes_list(a->held) : NULL;
    limits_note_held(review, all);
    return limits_text(review, all);
}

static void hold_request(const struct admin *a, const struct request *request, struct review *review, struct plan *ret)
{
    review_tell_warnings(review);
    describe_line_count(request, review);
    discard_overlapping(a, review, /* except_same= */ true);
    g_autofree char *text = finish_review(a, review);
    g_autoptr(HeldWrite) w = held_writes_add(a->held, request, review);
    ret->refusal = REFUSAL_HELD;
    if (!w) {
        plan_refuse(ret, ENOSPC,
                "this write needs a confirmation, but a mount holds at most %d writes and %d MiB: nothing was held or "
                "sent. Confirm or remove some of .state/held",
                MAX_HELD, MAX_HELD_BYTES >> 20);
        return;
    }
    if (strlen(text) <= MAX_LOGGED_TEXT) {
        plan_refuse(ret, EPERM, "held as %s: %s. To apply it: echo %s > .state/confirm", w->id, text, w->id);
        return;
    }
    g_autofree char *start = g_utf8_substring(text, 0, 1000);
    plan_refuse(ret, EPERM, "held as %s: %s... The rest is in .state/held/%s. To apply it: echo %s > .state/confirm",
            w->id, start, w->id, w->id);
}

/* A write that waits at a prompt of -i. It is not in `.state/held`, so nothing else can confirm or replace it. */
struct asked_write {
    struct prompt prompt; /* This member comes first, so that its address can be cast back. */
    struct review review;
};

static void asked_write_free(struct prompt *prompt)
{
    review_clear(&((struct asked_write *)prompt)->review);
    g_free(prompt->text);
    g_free(prompt);
}

/* Makes the plan a prompt of -i, which takes ownership of the review. `stale` names what has changed since the user
 * answered an earlier prompt for this request, or is NULL. */
static void make_prompt(const struct admin *a, const struct request *request, struct review *review, const char *stale,
        struct plan *ret)
{
    discard_overlapping(a, review, /* except_same= */ false);
    g_autofree char *file = held_request_file(request), *effect = finish_review(a, review);
    GString *text = g_string_new(NULL);
    if (stale) {
        g_string_append(text, "kafkafs: not applied yet, because this has changed since the question: ");
        text_append_printable(text, stale, strlen(stale));
        g_string_append_c(text, '\n');
    }
    text_append_printable(text, file, strlen(file));
    g_string_append(text, ": ");
    review_append_question(review, effect, text);
    bool is_routine = !review->takes && !review->always_asks && review->warnings->len == 0;
    bool may_repeat = is_routine && !stale && review->operations == 1;
    struct asked_write *w = g_new(struct asked_write, 1);
    w->review = *review;
    *review = (struct review){0};
    w->prompt = (struct prompt){.text = g_string_free(text, FALSE),
            .series = may_repeat ? w->review.series : NULL,
            .sequel = w->review.sequel,
            .minutes = HELD_MINUTES,
            .free = asked_write_free};
    *ret = (struct plan){.type = PLAN_ASK, .prompt = &w->prompt};
}

static void plan_new(const struct admin *a, const struct request_planner *planner, const struct request *request,
        const char *stale, struct plan *ret)
{
    __attribute__((cleanup(review_clear))) struct review review;
    review_init(&review, a->confirm);
    bool passed = plan_reviewed(planner, request, &review, ret);
    if (!passed && request->can_ask)
        make_prompt(a, request, &review, stale, ret);
    else if (!passed)
        hold_request(a, request, &review, ret);
    else if (!request->dry_run)
        discard_overlapping(a, &review, /* except_same= */ false);
}

/* ---- a request that the user has agreed to ---- */

/* The review that a user has agreed to. */
struct consent {
    const struct review *shown;
    uid_t user;
    GHashTable *ids; /* The set of all ids in the same confirmation, or NULL for an answer at the terminal. */
};

/* Refuses a reassignment plan whose new or lower limits are still held, because its moves would start without them. */
static bool refuse_before_limits(const struct admin *a, const struct review *shown, struct plan *ret)
{
    g_autoptr(GPtrArray) all = shown->limits.role == LIMITS_USED ? held_writes_list(a->held) : NULL;
    g_autofree char *limits = limits_still_held(shown, all);
    if (limits)
        plan_refuse(ret, EBUSY, "not applied, because its limits are still held: %s. Confirm them first", limits);
    return limits != NULL;
}

/* Plans the request again with a new review, which the caller clears. Returns false if that review depends on a fact
 * that is new or has changed since the user saw the preview. */
static bool replan(const struct admin *a, const struct request_planner *planner, const struct request *request,
        struct consent consent, struct review *review, struct plan *ret)
{
    g_autoptr(GPtrArray) all = consent.shown->limits.role == LIMITS_USED ? held_writes_list(a->held) : NULL;
    review_init(review, consent.shown->mode);
    review->confirmed = consent.shown;
    review->confirmer = consent.user;
    for (enum limit which = 0; all && which < N_LIMITS; which++)
        if (!consent.ids || !held_writes_have_set(a->held, consent.ids, which))
            review->limits.required[which] = limits_required(consent.shown, all, which);
    return plan_reviewed(planner, request, review, ret);
}

static void plan_after_prompt(
        const struct admin *a, const struct request_planner *planner, const struct request *request, struct plan *ret)
{
    const struct review *shown = &((const struct asked_write *)request->agreed)->review;
    if (refuse_before_limits(a, shown, ret))
        return;
    g_autoptr(Bytes) pinned = shown->pinned ? bytes_from_string(shown->pinned) : NULL;
    struct request again = *request;
    __attribute__((cleanup(review_clear))) struct review review;
    if (pinned)
        again.value = pinned;
    if (replan(a, planner, &again, (struct consent){shown, request->user, NULL}, &review, ret))
        discard_overlapping(a, &review, /* except_same= */ false);
    else
        plan_new(a, planner, request, review_new_term(&review, shown), ret);
}

/* ---- a write to `.state/confirm`: it is planned once for each id, and `request->step` counts those plans ---- */

/* Returns the set of the ids in `value`. After an error, it makes the plan a refusal and returns NULL. */
static GHashTable *parse_ids(const struct bytes *value, struct plan *ret)
{
    g_autoptr(GHashTable) ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_auto(GStrv) words = g_strsplit_set(value->data + encoding_mark(value->data, value->len), " \t\r\n", -1);
    if (strlen(value->data) != value->len) {
        plan_refuse(ret, EINVAL, "the text has a NUL byte, so nothing was applied: write the ids as UTF-8 text");
        return NULL;
    }
    for (char **word = words; *word; word++) {
        if (held_is_id(*word)) {
            g_hash_table_add(ids, g_strdup(*word));
        } else if (**word) {
            plan_refuse(ret, EINVAL,
                    "\"%s\" is not an id, so nothing was applied. The ids are the names in .state/held",
                    text_clip(*word));
            return NULL;
        }
    }
    if (g_hash_table_size(ids) == 0)
        plan_refuse(ret, EINVAL, "no id was written. The ids are the names in .state/held");
    return g_hash_table_size(ids) > 0 ? g_steal_pointer(&ids) : NULL;
}

/* Returns the writes that the confirmation names and has yet to apply, oldest first. After an error, it makes the plan
 * a refusal and returns NULL. */
static GPtrArray *find_writes_to_apply(
        const struct admin *a, const struct request_planner *planner, const struct request *request, struct plan *ret)
{
    g_autoptr(GHashTable) ids = parse_ids(request->value, ret);
    g_autoptr(GPtrArray) due = ids ? held_writes_list(a->held) : NULL;
    if (!ids)
        return NULL;
    for (guint i = due->len; i-- > 0;) {
        const struct held_write *w = due->pdata[i];
        if (!g_hash_table_remove(ids, w->id)) {
            g_ptr_array_remove_index(due, i);
        } else if (!request->by_owner && planner->sensitive(planner->ctx, path_of(&w->request))) {
            plan_refuse(ret, EACCES, "only the mount's owner may confirm %s, so nothing was applied", w->id);
            return NULL;
        }
    }
    /* `ids` now has the ids that are not held. That is an error unless this confirmation has applied them. */
    if (g_hash_table_size(ids) == request->step && due->len > 0)
        return g_steal_pointer(&due);
    g_autoptr(GPtrArray) missing = text_sorted_keys(ids);
    if (request->step == 0)
        plan_refuse(ret, ENOENT,
                "%s is not held, so nothing was applied. It was confirmed, discarded or replaced, or is older than %d "
                "minutes",
                (char *)missing->pdata[0], HELD_MINUTES);
    else
        plan_refuse(ret, ENOENT, "after %u of the writes were applied, another was no longer held: see .state/held",
                request->step);
    return NULL;
}

/* A confirmed write that stays held until its transaction ends, because after a conflict it is planned again. */
struct release {
    struct held_writes *held;
    struct held_write *write; /* a reference */
};

static void release_after_txn(void *arg, enum txn_fate fate)
{
    g_autofree struct release *r = arg;
    if (fate == TXN_COMMITTED)
        held_writes_applied(r->held, r->write);
    else if (fate == TXN_IN_DOUBT)
        held_writes_remove(r->held, r->write->id);
    held_write_unref(r->write);
}

/* Removes a confirmed write from `.state/held`, at once or when its transaction ends. After a temporary failure, it
 * stays held only if it was never sent, because a write whose outcome is unknown must not be sent twice. */
static void release_held_write(const struct admin *a, struct held_write *w, struct plan *plan)
{
    bool may_work_later = (plan->err == ETIMEDOUT || plan->err == EAGAIN) && plan->refusal == REFUSAL_PLAIN;
    if (plan->type == PLAN_TXN) {
        struct release *r = g_new(struct release, 1);
        *r = (struct release){a->held, g_atomic_rc_box_acquire(w)};
        plan_on_end(plan, release_after_txn, r);
    } else if (plan->type != PLAN_REFUSE) {
        held_writes_applied(a->held, w);
    } else if (!may_work_later) {
        held_writes_remove(a->held, w->id);
    }
}

/* Adds the held write's id and path to the plan's messages, because they are logged under `.state/confirm`. */
static void label_messages(const struct held_write *w, guint earlier, guint later, struct plan *plan)
{
    bool refused = plan->type == PLAN_REFUSE;
    g_autofree char *reason = refused && !plan->reason ? g_strdup(g_strerror(plan->err)) : plan->reason;
    g_auto(GStrv) lines = g_strsplit(reason ? reason : "", "\n", refused ? 1 : -1);
    GString *text = g_string_new(NULL);
    for (char **line = lines; *line; line++)
        g_string_append_printf(text, "%s%s (%s): %s", text->len > 0 ? "\n" : "", w->id, path_of(&w->request), *line);
    if (refused && earlier > 0)
        g_string_append_printf(text, " (earlier writes were applied: %u)", earlier);
    if (refused && later > 0)
        g_string_append_printf(text, " (later writes stay held: %u)", later);
    plan->reason = g_string_free(text, text->len == 0);
}

static void plan_confirmation(
        const struct admin *a, const struct request_planner *planner, const struct request *request, struct plan *ret)
{
    g_autoptr(GPtrArray) due = find_writes_to_apply(a, planner, request, ret);
    if (!due)
        return;
    if (request->interrupted) { /* The error is not EINTR, because the caller would then repeat the write. */
        plan_refuse(ret, ECANCELED, "the confirmation was interrupted after %u of the writes; the other %u stay held",
                request->step, due->len);
        return;
    }
    g_autoptr(GHashTable) ids = parse_ids(request->value, ret);
    struct held_write *w = due->pdata[limits_next_write(due)];
    if (refuse_before_limits(a, &w->review, ret)) {
        label_messages(w, request->step, due->len - 1, ret);
        return;
    }
    struct request again = w->request;
    __attribute__((cleanup(review_clear))) struct review review;
    again.arrived_ms = request->arrived_ms;
    again.report = request->report;
    bool passed = replan(a, planner, &again, (struct consent){&w->review, request->user, ids}, &review, ret);
    bool undecided = !passed && review.doubt && g_strcmp0(review.doubt, w->review.doubt) != 0;
    if (undecided)
        plan_refuse(ret, EBUSY, "not applied, and still held, because its effect is unknown now: %s", review.doubt);
    else if (!passed)
        plan_refuse(ret, EBUSY,
                "not applied, and discarded, because this has changed since it was held: %s. To see what it would do "
                "now, repeat the write",
                review_new_term(&review, &w->review));
    if (!undecided)
        release_held_write(a, w, ret);
    label_messages(w, request->step, due->len - 1, ret);
    ret->more = due->len > 1;
}

void confirm_plan(
        const struct admin *a, const struct request_planner *planner, const struct request *request, struct plan *ret)
{
    const char *id = request->context == CONTEXT_STATE ? path_child_of(request->path, HELD_DIRECTORY) : NULL;
    *ret = (struct plan){0};
    if (request->context == CONTEXT_STATE && request->type == REQ_SET && strcmp(request->path, CONFIRM_FILE) == 0) {
        plan_confirmation(a, planner, request, ret);
        ret->refusal = REFUSAL_FINAL; /* If this fails, so do later lines, which may depend on it. */
    } else if (request->type == REQ_UNLINK && id) {
        if (held_writes_remove(a->held, id))
            ret->type = PLAN_NOTHING;
        else
            plan_refuse_with(ret, ENOENT, NULL);
    } else if (request->context == CONTEXT_TEMPORARY || (request->dry_run && request->can_ask)) {
        /* Plan these without a review. The removal of a temporary file is never held, because the file must not stay on
         * the cluster. A dry run gets no prompt, because the user is asked later, about the whole value. */
        planner->plan(planner->ctx, request, NULL, ret);
    } else if (request->agreed) {
        plan_after_prompt(a, planner, request, ret);
    } else {
        plan_new(a, planner, request, NULL, ret);
    }
}
