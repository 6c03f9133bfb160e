# wire PYTHON: runs the code as a client of the brokers in $M, with the names below and those of kafka_wire.py.
wire() {
    M=$M PYTHONPATH=$TEST_LIB timeout 50 python3 -B -c "
import contextlib, json, os, pathlib, select, struct
from kafka_wire import Broker
M = pathlib.Path(os.environ['M'])
FAULTS = M / '.state/faults'

def connect(broker=1, client=None):
    return Broker(json.loads((M / f'brokers/ids/{broker}').read_text())['port'], client_id=client)

def codes(value):
    if isinstance(value, dict):
        return [code for key, inner in value.items() for code in ([inner] if key == 'ErrorCode' else codes(inner))]
    return [code for inner in value for code in codes(inner)] if isinstance(value, list) else []

def outcome(broker, name, version, **fields):
    try:
        return codes(broker.ask(name, version, **fields))
    except EOFError:
        return 'closed'

def until_hit(count=1):
    while int(FAULTS.read_text().split()[-1]) < count:
        pass
$1"
}
