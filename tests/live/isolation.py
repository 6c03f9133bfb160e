"""Keeps the stories on one cluster from affecting each other. isolation_controls.py shows that these checks can fail.

A name belongs to the first story that changes it, even after that story has deleted it. So two stories with one name fail in
either order. After each story, no work may be left, and what all stories share must be as it was (names.py).
"""
from held import held_ids
from names import READ_ONLY, SHARED
from story import PATIENCE, Skipped, equal, eventually

LIMITS = '.state/admin/throttle', '.state/admin/max_moves'


def settings(response):
    return dict(pair.split('=', 1) for pair in response.split() if pair != 'none')


class Isolation:
    def __init__(self, cluster):
        """The cluster has been started, and no story has run on it."""
        self.c, self.nodes = cluster, cluster.running_nodes()
        self.owners = dict.fromkeys(READ_ONLY, "the cluster's set-up")
        self.original = {request: eventually(lambda: self.ask(request)) for requests in SHARED.values() for request in requests}

    def ask(self, request):
        response = self.c.ask(request)
        assert not response.startswith('error '), f'{request}: {response}'
        return response

    def run(self, story, seconds=PATIENCE):
        """`seconds` limits the wait for work that is ending."""
        self.c.activity.clear()
        try:
            self.c.run(story)
        except Skipped:
            raise
        except Exception as error:
            if collisions := self.claim_names(story):  # They are the likely cause.
                raise AssertionError('\n'.join([*collisions, str(error)])).with_traceback(error.__traceback__)
            raise
        collisions = self.claim_names(story)
        assert not collisions, '\n'.join(collisions)
        if not story.wrecks:
            self.check_nothing_is_left(seconds)

    def claim_names(self, story):
        """Returns a message for each name that has another owner."""
        # A story that wrecks the cluster may do so with a command on the whole mount.
        names = self.c.activity.requested_names() if story.wrecks else self.c.activity.names()
        collisions = []
        for name in sorted(names - SHARED.keys()):
            owner = self.owners.setdefault(name, story.name)
            if owner != story.name:
                collisions.append(f'the {name.kind} {name.text} belongs to {owner}')
        return collisions

    # ---- work that is left ----

    def check_nothing_is_left(self, seconds=PATIENCE):
        """Only a request can end what left_in_processes() finds, so that fails at once. Kafka acts on requests and shows their
        results with a delay, so the rest gets time. This cannot excuse a story that has not asked for the end of its work: a
        setting never changes by itself, work on a stopped broker never ends, and a throttled move is reported by its throttle."""
        left = self.left_in_processes()
        if self.c.daemon and self.c.running_nodes() == self.nodes:
            requests, topics = self.shared_requests(), self.throttled_topics()
            if requests or topics:
                self.c.catch_up()  # Otherwise a broker could still show the value from before the story's last change.
            try:
                eventually(lambda: equal(self.left_in_kafka(requests, topics), []), 0 if left else seconds)
            except AssertionError:
                left += self.left_in_kafka(requests, topics) or ['work that ended too late']
        assert not left, '\n'.join(f'left behind: {work}' for work in left)

    def left_in_processes(self):
        c = self.c
        left = [f'the running client {client}' for client in c.ask('clients').split() if client != 'none']
        if not c.daemon:
            return [*left, 'no mount']
        running = c.running_nodes()
        left += [f'the stopped node {node}' for node in sorted(self.nodes - running)]
        left += [f'the additional node {node}' for node in sorted(running - self.nodes)]
        if c.extra_options:
            left.append(f'a mount with -o {c.extra_options}')
        if c.extra_options and c.exists('.state/held'):
            left += [f'the held write {c.read(f".state/held/{held}").strip()}' for held in held_ids(c)]
        for file in LIMITS:
            if (limit := c.read(file).strip()) != 'none':
                left.append(f'{limit} in {file}')
        return left

    def shared_requests(self):
        """Kafka is only asked about what the story has changed, because a broker's config is a large response."""
        return [request for name in sorted(self.c.activity.names() & SHARED.keys()) for request in SHARED[name]]

    def throttled_topics(self):
        """The story's topics that can have lists of throttled replicas."""
        if not self.c.activity.mentions('.throttled.replicas'):
            return []
        return sorted(name.text for name in self.c.activity.names() if name.kind == 'topic')

    def throttle_lists(self, topic):
        response = self.c.ask(f'config topics/{topic}')
        if response.startswith('error '):  # The topic has been deleted, or only an ACL has this name.
            return []
        return [key for key in settings(response) if key.endswith('.throttled.replicas')]

    def left_in_kafka(self, requests, topics):
        left = [f'the move of {partition}' for partition in self.c.ask('moves').split() if partition != 'none']
        left += [f'the pending request {path}' for path in self.c.pending_requests()]
        left += [f'{key} of the topic {topic}' for topic in topics for key in self.throttle_lists(topic)]
        for request in requests:
            response = self.c.ask(request)
            if response != self.original[request]:
                left.append(f'{request} is {response} instead of {self.original[request]}')
        return left

    # ---- after a failure ----

    def recover(self, story):
        """Removes what the failed story has left, so that it does not fail the next one."""
        c = self.c
        c.ask('stop-clients')
        if story.wrecks:
            c.recover()
            return
        c.run_only(self.nodes)
        c.recover()
        c.finish_deletions()
        c.catch_up()
        for topic in self.throttled_topics():
            for key in self.throttle_lists(topic):
                c.shows(f'set-config topics/{topic} {key}=', 'none')
        for request in self.shared_requests():
            self.restore(request)
        c.settle()  # A kafka:// mount would otherwise show the cancelled plan until its next poll.
        self.check_nothing_is_left()

    def restore(self, request):
        original, current = self.original[request], eventually(lambda: self.ask(request))
        if current == original:
            return
        command, subject = request.split()
        if command == 'topics':
            self.c.ask(f'delete {subject}')
        elif command == 'replicas':
            self.c.shows(f'move {subject} {original}', 'none')
        else:
            values = dict.fromkeys(settings(current), '') | settings(original)
            setter = 'set-config' if command == 'config' else 'set-quota'
            self.c.shows(f'{setter} {subject} ' + ' '.join(f'{key}={value}' for key, value in values.items()), 'none')
