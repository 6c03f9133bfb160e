"""Performs recorded steps as file operations."""
import json
import os
import shutil
import subprocess

from cluster import data_file


def encode(data):
    text = data if isinstance(data, str) else json.dumps(data, separators=(",", ":"))
    return text.encode()


def edited(document, fields):
    """Returns the document with these fields replaced. A string such as "+1" is added to the old number."""
    return document | {key: document[key] + int(value) if isinstance(value, str) else value for key, value in fields.items()}


def write(file, flags, data=""):
    with open(os.open(file, os.O_WRONLY | flags, 0o644), "wb") as stream:
        stream.write(encode(data))


def create_node(cluster, path, data=""):
    write(cluster.node(path), os.O_CREAT | os.O_EXCL, data)


def create_sequential_node(cluster, prefix, data):
    write(cluster.node(prefix), os.O_CREAT, data)


def set_node(cluster, path, data):
    node = cluster.node(path)
    # A directory with null data has no .data file yet.
    create = os.O_CREAT if node.is_dir() else 0
    write(data_file(node), os.O_TRUNC | create, data)


def put_node(cluster, path, data):
    node = cluster.node(path)
    if node.exists():
        set_node(cluster, path, data)
    else:
        node.parent.mkdir(parents=True, exist_ok=True)
        create_node(cluster, path, data)


def edit_node(cluster, path, fields):
    set_node(cluster, path, edited(json.loads(data_file(cluster.node(path)).read_bytes()), fields))


def delete_node(cluster, path):
    node = cluster.node(path)
    if node.is_dir():
        shutil.rmtree(node)
    else:
        node.unlink()


def registration(cluster, broker):
    return cluster.node(f"/brokers/ids/{broker}")


def wait_until_down(cluster, broker):
    cluster.wait_until(lambda: not registration(cluster, broker).exists(), f"broker {broker} to stop")


def kill_broker(cluster, broker):
    # A broker that has failed is already unregistered.
    registration(cluster, broker).unlink(missing_ok=True)
    wait_until_down(cluster, broker)


def kill_brokers(cluster, brokers):
    """Kills the daemon so that the brokers die together, then mounts again without them."""
    cluster.kill()
    for broker in brokers:
        cluster.properties_file(broker).unlink()
    cluster.mount()
    cluster.settle()


def stop_broker(cluster, broker):
    write(cluster.state / f"brokers/{broker}/state", os.O_TRUNC, "stopped\n")
    wait_until_down(cluster, broker)


def start_broker(cluster, broker):
    if not cluster.properties_file(broker).exists():
        cluster.configure(broker)
    write(registration(cluster, broker), os.O_CREAT)
    cluster.wait_until(registration(cluster, broker).exists, f"broker {broker} to start")
    cluster.settle()


def start_brokers(cluster, brokers):
    for broker in brokers:
        start_broker(cluster, broker)


def remove_directory(cluster, path):
    shutil.rmtree(cluster.logs / path)


def mount_tmpfs(cluster, path):
    cluster.tmpfs_mounts.append(cluster.logs / path)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "none", cluster.logs / path], check=True)


def unmount_tmpfs(cluster, path):
    subprocess.run(["umount", cluster.logs / path], check=True)
    cluster.tmpfs_mounts.remove(cluster.logs / path)


ACTIONS = {
    "create": create_node,
    "seq": create_sequential_node,
    "set": set_node,
    "put": put_node,
    "edit": edit_node,
    "delete": delete_node,
    "kill": kill_broker,
    "kills": kill_brokers,
    "stop": stop_broker,
    "start": start_broker,
    "starts": start_brokers,
    "rmdir": remove_directory,
    "mount": mount_tmpfs,
    "umount": unmount_tmpfs,
}


def perform(cluster, stage):
    """Yields a line for each step whose outcome differs from the recording."""
    for index, (verb, target, *data) in enumerate(stage.steps):
        try:
            ACTIONS[verb](cluster, target, *data)
        except OSError as error:
            if index not in stage.refused:
                yield f"step {verb} {target}: {error}"
        else:
            if index in stage.refused:
                yield f"step {verb} {target}: expected {stage.refused[index]}, got success"
