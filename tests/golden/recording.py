"""Reads and writes the recordings. README.md describes their format."""
import json
from dataclasses import dataclass
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parent / "recordings"


@dataclass
class Stage:
    """Steps, and the complete state that is expected after them."""

    steps: list
    refused: dict
    tree: dict
    dirs: dict
    configs: dict
    ignored_epochs: set


@dataclass
class Scenario:
    conf: dict
    ignored_leader_epochs: list
    ignored_config_keys: list
    stages: list


def names():
    return sorted(path.stem for path in DIRECTORY.glob("*.json"))


def apply_changes(tree, changes):
    return {path: node for path, node in (tree | changes).items() if node is not None}


def changes(before, after):
    return {path: after.get(path) for path in sorted(before | after) if after.get(path) != before.get(path)}


def format_field(key, value):
    """Gives each step and each znode a line of its own."""
    def compact(item):
        return json.dumps(item, separators=(",", ":"), sort_keys=True)
    if key == "steps":
        return '"steps": [\n' + ",\n".join(f"    {compact(step)}" for step in value) + "\n  ]"
    if key == "tree" and value:
        return '"tree": {\n' + ",\n".join(f'    "{path}": {compact(node)}' for path, node in value.items()) + "\n  }"
    return f'"{key}": {compact(value)}'


def write(name, document):
    head = ", ".join(format_field(key, value) for key, value in document.items() if key != "stages")
    stages = [",\n  ".join(format_field(*field) for field in stage.items()) for stage in document["stages"]]
    text = "{" + head + ', "stages": [{\n  ' + "\n}, {\n  ".join(stages) + "\n}]}\n"
    (DIRECTORY / f"{name}.json").write_text(text)


def has_no_leader(node):
    return isinstance(node["data"], dict) and node["data"].get("leader") == -1


def load(name):
    return parse(json.loads((DIRECTORY / f"{name}.json").read_text()))


def parse(document):
    # Kafka rewrites the state of an offline partition again at each election, so its epochs run ahead from then on.
    were_offline = set()
    stages = []
    kafka_tree = {}
    for stage in document["stages"]:
        kafka_tree = apply_changes(kafka_tree, stage["tree"])
        if "seed" in document:
            were_offline = {path for path, node in kafka_tree.items() if path in were_offline or has_no_leader(node)}
        correction = stage.get("correction", {})
        stages.append(Stage(
            steps=stage.get("steps", []),
            refused={int(index): error for index, error in stage.get("refused", {}).items()},
            tree=apply_changes(kafka_tree, correction.get("tree", {})),
            dirs=stage["dirs"] | correction.get("dirs", {}),
            configs=stage.get("configs", {}),
            ignored_epochs=were_offline,
        ))
    return Scenario(
        conf=document["conf"],
        ignored_leader_epochs=document.get("ignored_leader_epochs", []),
        ignored_config_keys=document.get("ignored_config_keys", []),
        stages=stages,
    )
