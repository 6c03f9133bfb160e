"""Compares a cluster with a recorded stage. README.md lists what is not compared."""
import json

from cluster import LISTENER

RECORDED_LISTENER = "PLAINTEXT://127.0.0.1:22191"
IGNORED_DATA = {"/controller", "/latest_producer_id_block"}
VOLATILE_FIELDS = {"id", "timestamp", "topic_id"}
REGISTRATION_FIELDS = {"features", "rack", "version"}


def as_recorded(path, data):
    """Converts the bytes of a znode to the form that the recordings use."""
    text = data.decode(errors="replace")
    # The JSON parser would hide a newline that the raw mount must not add.
    if text != text.strip():
        return text
    try:
        value = json.loads(text)
    except ValueError:
        return text
    if not isinstance(value, dict):
        return value
    if path.startswith("/brokers/ids/"):
        return {key: field for key, field in value.items() if key in REGISTRATION_FIELDS}
    return {key: "*" if key in VOLATILE_FIELDS else field for key, field in value.items()}


def describe(path, node, scenario, stage):
    """Returns the compared parts of a node as text."""
    if node is None:
        return "no node"
    data = node["data"]
    if path in IGNORED_DATA or data is None:
        data = ""
    if isinstance(data, dict) and isinstance(data.get("isr"), list):
        data = data | {"isr": sorted(data["isr"])}
        if path in scenario.ignored_leader_epochs:
            data["leader_epoch"] = "*"
        if path in stage.ignored_epochs:
            data |= {"leader_epoch": "*", "controller_epoch": "*"}
    return json.dumps(data, sort_keys=True) + (" (ephemeral)" if node.get("ephemeral") else "")


def tree_differences(cluster, scenario, stage):
    tree = {
        path: {"data": as_recorded(path, data), "ephemeral": ephemeral}
        for path, data, ephemeral in cluster.nodes()
    }
    for path in sorted(stage.tree | tree):
        if path.split("/")[1] == "zookeeper":
            continue
        expected = describe(path, stage.tree.get(path), scenario, stage)
        actual = describe(path, tree.get(path), scenario, stage)
        if actual != expected:
            yield f"node {path}: expected {expected}, got {actual}"


def directory_differences(cluster, stage):
    for broker, recorded in stage.dirs.items():
        # Kafka removed -delete directories after a delay. kafkafs runs without one, so it must leave none.
        expected = {name for name in recorded if not name.endswith(("-delete", "-future", "-stray"))}
        actual = {name for name in cluster.replica_dirs(broker) if not name.endswith(("-future", "-stray"))}
        required = {name for name in expected if not name.endswith("?")}
        allowed = {name.removesuffix("?") for name in expected}
        if not required <= actual <= allowed:
            yield f"directories of broker {broker}: expected {sorted(expected)}, got {sorted(actual)}"


def config_differences(cluster, scenario, stage):
    for entity, recorded in stage.configs.items():
        actual = cluster.config(entity)
        for key, (value, source) in recorded.items():
            if value == RECORDED_LISTENER:
                value = LISTENER
            expected = (value or "", source)
            if key not in scenario.ignored_config_keys and actual.get(key) != expected:
                yield f"config {entity} {key}: expected {expected}, got {actual.get(key)}"


def differences(cluster, scenario, stage):
    yield from tree_differences(cluster, scenario, stage)
    yield from directory_differences(cluster, stage)
    yield from config_differences(cluster, scenario, stage)
