"""Generates short sequences of operations and edits by hand. A seed and Kafka's responses determine the sequence.

Each action looks at the current znodes and returns the steps of one stage, or nothing if it does not apply to them.
"""
import base64
import random

from cluster import BROKERS

STAGES = 6
PLAN = "/admin/reassign_partitions"
UNCLEAN = "unclean.leader.election.enable"


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.tree = {}

    def running(self):
        return [broker for broker in BROKERS if f"/brokers/ids/{broker}" in self.tree]

    def stopped(self):
        return [broker for broker in BROKERS if broker not in self.running()]

    def some_brokers(self):
        return self.random.sample(BROKERS, self.random.choice([1, 2, 2, 2, 3]))

    def assignment(self, topic):
        node = self.tree.get(f"/brokers/topics/{topic}")
        return dict(node["data"]["partitions"]) if node else {}

    def some_partition(self, topic):
        return self.random.choice(sorted(self.assignment(topic)))

    def some_state(self, topic):
        """Returns the path of an existing partition state, or None."""
        states = [path for path in sorted(self.tree) if path.startswith(f"/brokers/topics/{topic}/") and path.endswith("/state")]
        return self.random.choice(states) if states else None

    def removals(self, *paths):
        return [["delete", path] for path in paths if path in self.tree]

    # ---- operations ----

    def create(self, topic):
        if self.assignment(topic):
            return []
        node = {
            "version": 3,
            "topic_id": base64.urlsafe_b64encode(b"\x10" + self.random.randbytes(15)).decode().rstrip("="),
            "partitions": {str(number): self.some_brokers() for number in range(self.random.choice([1, 1, 2]))},
            "adding_replicas": {},
            "removing_replicas": {},
        }
        return [["put", f"/config/topics/{topic}", {"version": 1, "config": {}}], ["create", f"/brokers/topics/{topic}", node]]

    def delete(self, topic):
        marker = f"/admin/delete_topics/{topic}"
        if marker in self.tree or not self.assignment(topic):
            return []
        return [["create", marker]]

    def move(self, topic):
        if PLAN in self.tree or not self.assignment(topic):
            return []
        entry = {"topic": topic, "partition": int(self.some_partition(topic)), "replicas": self.some_brokers()}
        return [["create", PLAN, {"version": 1, "partitions": [entry]}]]

    def kill(self, _topic):
        if len(self.running()) == 1:
            return []
        broker = self.random.choice(self.running())
        # After a controller's shutdown, two brokers would race to succeed it.
        causes_race = len(self.running()) > 2 and broker == self.tree["/controller"]["data"]["brokerid"]
        return [["kill" if causes_race else self.random.choice(["kill", "stop"]), broker]]

    def start(self, _topic):
        return [["start", self.random.choice(self.stopped())]] if self.stopped() else []

    def elect_controller(self, _topic):
        return [["delete", "/controller"]]

    def elect_leader(self, topic):
        state = self.some_state(topic)
        path = "/admin/preferred_replica_election"
        if not state or path in self.tree:
            return []
        return [["create", path, {"version": 1, "partitions": [{"topic": topic, "partition": int(state.split("/")[-2])}]}]]

    # ---- edits by hand ----

    def remove_marker(self, topic):
        return self.removals(f"/admin/delete_topics/{topic}")

    def remove_topic(self, topic):
        paths = [f"/brokers/topics/{topic}", f"/config/topics/{topic}", f"/admin/delete_topics/{topic}"]
        if not self.assignment(topic):
            return []
        return self.removals(*paths[:self.random.randint(1, 3)])

    def remove_plan(self, _topic):
        return self.removals(PLAN)

    def edit_assignment(self, topic):
        partitions = self.assignment(topic)
        if not partitions:
            return []
        kind = self.random.choice(["replace", "replace", "replace", "add", "drop"])
        if kind == "add":
            partitions[str(len(partitions))] = self.some_brokers()
        elif kind == "drop" and len(partitions) > 1:
            del partitions[max(partitions)]
        else:
            partitions[self.some_partition(topic)] = self.some_brokers()
        return [["edit", f"/brokers/topics/{topic}", {"partitions": partitions, "adding_replicas": {}, "removing_replicas": {}}]]

    def edit_state(self, topic):
        state = self.some_state(topic)
        if not state:
            return []
        replicas = self.assignment(topic).get(state.split("/")[-2])
        if replicas and self.random.random() < 0.75:
            isr = self.random.sample(replicas, self.random.randint(1, len(replicas)))
        else:
            isr = self.some_brokers()
        return [["edit", state, {"leader": isr[0], "isr": isr, "leader_epoch": self.random.choice(["+0", "+1", "+1"])}]]

    def remove_state(self, topic):
        return self.removals(self.some_state(topic))

    def edit_config(self, topic):
        path = f"/config/topics/{topic}"
        if self.random.random() < 0.25:
            steps = self.removals(path)
        else:
            steps = [["put", path, {"version": 1, "config": {UNCLEAN: "true"}}]]
        if steps and self.random.random() < 0.7:
            steps.append(["seq", "/config/changes/config_change_", {"version": 2, "entity_path": f"topics/{topic}"}])
        return steps

    WEIGHTS = {
        create: 12, delete: 5, move: 4, kill: 6, start: 4, elect_controller: 5, elect_leader: 1,
        remove_marker: 14, remove_topic: 3, remove_plan: 6, edit_assignment: 4, edit_state: 4, remove_state: 2, edit_config: 2,
    }

    def next_steps(self):
        while True:
            action, = self.random.choices(list(self.WEIGHTS), list(self.WEIGHTS.values()))
            # Most actions concern one topic, so that they build on each other.
            topic = "b" if self.random.random() < 0.08 else "a"
            if steps := action(self, topic):
                return steps

    def stages(self):
        """Yields the steps of each stage. The caller sets `tree` in between."""
        yield self.create("a")
        if self.random.random() < 0.5:
            yield self.kill("a")
        for _ in range(STAGES):
            yield self.next_steps()
        # What is still broken with all brokers running and a new controller is stuck.
        while self.stopped():
            yield self.start("a")
        yield self.elect_controller("a")
