"""Loads the recordings. README.md describes their format."""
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


def load(name):
    document = json.loads((DIRECTORY / f"{name}.json").read_text())
    stages = []
    kafka_tree = {}
    for stage in document["stages"]:
        kafka_tree = apply_changes(kafka_tree, stage["tree"])
        correction = stage.get("correction", {})
        stages.append(Stage(
            steps=stage.get("steps", []),
            refused={int(index): error for index, error in stage.get("refused", {}).items()},
            tree=apply_changes(kafka_tree, correction.get("tree", {})),
            dirs=stage["dirs"] | correction.get("dirs", {}),
            configs=stage.get("configs", {}),
        ))
    return Scenario(
        conf=document["conf"],
        ignored_leader_epochs=document.get("ignored_leader_epochs", []),
        ignored_config_keys=document.get("ignored_config_keys", []),
        stages=stages,
    )
