"""Shows that a replay can fail. Each control falsifies a stage and returns the reports that this must cause."""
import recording


def falsify_tree(stage):
    stage.tree["/controller_epoch"] = {"data": 99}
    stage.tree["/consumers"] = {"data": None, "ephemeral": True}
    stage.tree["/invented"] = {"data": None}
    del stage.tree["/admin"]
    return ["node /admin", "node /consumers", "node /controller_epoch", "node /invented"]


def falsify_directories(stage):
    stage.dirs["1"].remove("a-0")
    stage.dirs["2"].append("invented-0")
    return ["directories of broker 1", "directories of broker 2"]


def falsify_config(stage):
    stage.configs["broker/1"] = {
        "num.io.threads": ["99", "STATIC_BROKER_CONFIG"],
        "num.network.threads": ["2", "DEFAULT_CONFIG"],
    }
    return ["config broker/1 num.io.threads", "config broker/1 num.network.threads"]


def falsify_steps(stage):
    verb, target, *_ = stage.steps[0]
    stage.refused[0] = "NodeExistsError"
    stage.steps.append(["delete", "/invented"])
    return [f"step {verb} {target}", "step delete /invented"]


CONTROLS = {
    "control-tree": falsify_tree,
    "control-directories": falsify_directories,
    "control-config": falsify_config,
    "control-steps": falsify_steps,
}


def check(name, replay):
    """Returns problems unless replay(scenario) reports exactly what the control falsified."""
    scenario = recording.load("create")
    expected = [f"stage 1: {subject}:" for subject in CONTROLS[name](scenario.stages[1])]
    reported = replay(scenario)
    missed = [start for start in expected if not any(line.startswith(start) for line in reported)]
    unexpected = [line for line in reported if not line.startswith(tuple(expected))]
    return [f"{start} falsified but not reported" for start in missed] + unexpected
