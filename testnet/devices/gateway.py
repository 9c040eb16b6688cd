"""gateway.py PROGRAMS DIRECTORY: commissions three 40 kW loads and checks their settlement.

The loads are served by pymodbus, the dlt645 package and mosquitto over TLS. Each has one fault in
the last two hours of a month, and each is registered with a stale opening value.
"""

import asyncio
import atexit
import csv
import json
import os
import re
import socket
import struct
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Any

import dlt645
from dlt645.model.types.dlt645_type import Demand
from driver import DEADLINE_S, free_port, until
from pymodbus.server import ModbusTcpServer
from pymodbus.simulator import DataType, SimData, SimDevice

PROGRAMS = Path(sys.argv[1]).resolve()
ALERTS = (Path(__file__).parents[2] / "packaging/monitoring/gateway_alerts.yml").read_text()
FIRST = "2036-06-30T22:00"
START = int(datetime.fromisoformat(FIRST + "+08:00").timestamp())
CONFIG = "--config gateway.toml"
API, PEER, HEALTH, MODBUS, MQTT, MQTTS = (free_port() for _ in range(6))
# The total in kWh that each meter shows. MQTT publishes 0 as "unavailable".
shown = {1: 4980, 2: 4980, 3: 4980}


def wattle(line: str, home: str = "office") -> str:
    command = [str(PROGRAMS / "wattle"), "--data-dir", home, *line.split()]
    result = subprocess.run(command, text=True, capture_output=True)
    assert result.returncode == 0, (line, result.stdout, result.stderr)
    return result.stdout


def spawn(*command: str | Path) -> None:
    process = subprocess.Popen(command)
    atexit.register(process.wait)
    atexit.register(process.kill)


def get(port: int, path: str) -> str:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return str(opener.open(f"http://127.0.0.1:{port}{path}", timeout=DEADLINE_S).read().decode())


def wait(probe: Callable[[], Any]) -> Any:
    def attempt() -> Any:
        with suppress(OSError, AssertionError):
            return probe()

    with suppress(TimeoutError):
        return until("a probe", attempt)
    assert (result := probe()), "timed out"
    return result


def set_time(seconds: int) -> None:
    Path("clock.new").write_text(str((START + seconds) * 1000))
    Path("clock.new").replace("clock")


async def serve_modbus() -> None:
    async def refresh(*request: Any) -> None:
        request[4][0x48:0x4A] = struct.unpack(">HH", struct.pack(">f", shown[1]))

    words = SimData(0, values=[0] * 100, datatype=DataType.REGISTERS)
    device = SimDevice(1, [words], action=refresh)
    await ModbusTcpServer(device, address=("127.0.0.1", MODBUS)).serve_forever()


def connect() -> Any:
    broker = wait(lambda: socket.create_connection(("127.0.0.1", MQTT)))
    broker.sendall(b"\x10\x0d\0\4MQTT\4\2\xff\xff\0\1p")
    return broker


def publish() -> None:
    broker = connect()
    with suppress(OSError):
        while True:
            body = b"\0\4hall" + str(shown[3] or "unavailable").encode()
            broker.sendall(bytes([0x31, len(body)]) + body)
            time.sleep(0.1)


def start_devices() -> Any:
    certificate = (
        "openssl req -x509 -newkey ed25519 -nodes -keyout tls.key -out tls.crt -subj /CN=broker "
        "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
    )
    subprocess.run(certificate.split(), check=True, capture_output=True)
    Path("broker.conf").write_text(
        f"user root\nlog_type error\nallow_anonymous true\nset_tcp_nodelay true\n"
        f"listener {MQTT} 127.0.0.1\nlistener {MQTTS} 127.0.0.1\n"
        "certfile tls.crt\nkeyfile tls.key\n"
    )
    spawn("mosquitto", "-c", "broker.conf")
    threading.Thread(target=publish, daemon=True).start()
    threading.Thread(target=lambda: asyncio.run(serve_modbus()), daemon=True).start()
    meter = dlt645.MeterServerService.new_tcp_server("127.0.0.1", 0)
    meter.set_address(bytes.fromhex("129078563412"))
    for item, kwh in {0x10000: shown[2], 0x10201: 3000, 0x10401: 2080}.items():
        assert meter.set_00(item, kwh)
    assert meter.set_01(0x01010001, Demand(43.5, datetime(2036, 6, 9)))
    assert meter.start()
    atexit.register(meter.stop)
    return meter


def commission(devices: list[str]) -> None:
    set_time(-7200)
    clock = f"\n[clock]\nspeed=60\nwall_base_ms=0\nbase_ms=0\nstep_file='{Path.cwd()}/clock'\n"
    listen = f"--api-listen 127.0.0.1:{API} --p2p-listen 127.0.0.1:{PEER}"
    wattle(f"node init --id 1 --building 1 {listen}", "node")
    wattle(f"park init --node node/node.json --first-interval {FIRST} --no-passphrase")
    for name in ("genesis", "network.key"):
        os.link(next(Path().rglob(name)), Path("node", name))
    with open("node/node.toml", "a") as config:
        config.write(clock)
    spawn(PROGRAMS / "wattled", "run", "--config", "node/node.toml")
    wait(lambda: get(API, "/readyz"))
    wattle("registrar start")
    wattle(f"registrar tariff set 1 --uniform 0.8 --from {FIRST}")
    wattle("registrar participant tenant")
    if not json.loads(get(API, "/v1/park")).get("billing"):
        wattle(f"registrar rules activate billing --from {FIRST}")
    key = re.findall("[0-9a-f]{64}", wattle("key new --no-passphrase"))[0]
    wattle(f"registrar key add {key} --tenant tenant")
    head = f"nodes=['http://127.0.0.1:{API}']\ndata_dir='gateway'\nlisten='127.0.0.1:{HEALTH}'"
    Path("gateway.toml").write_text(head + clock)
    for number, device in enumerate(devices, 1):
        wattle(f"registrar point --participant tenant --building 1 --connection 1MW --from {FIRST}")
        added = wattle(f"meter add {device} --meter import={number} {CONFIG}")
        line = re.findall("wattle (metering install .*)", added)[0]
        wattle(line.replace("POINT", str(number)).replace("POWER", "1MW") + f" --from {FIRST}")
    set_time(-500)
    spawn(PROGRAMS / "wattle-gateway", "run", *CONFIG.split())


def cross_boundary(meter: Any, quarter: int) -> None:
    """Meter 1 fails at the third boundary, meter 2 at the fourth and meter 3 at the fifth."""
    shown.update({number: 0 if quarter == number + 1 else 5000 + 10 * quarter for number in shown})
    meter.set_00(0x10000, shown[2])

    def status(part: str) -> Any:
        return json.loads(get(HEALTH, "/status"))[part]

    def has_arrived() -> bool:
        device = status("devices")[2]
        if not shown[3]:
            return {"device": device["at"]} in [one["subject"] for one in status("troubles")]
        return bool(device["shown"] and device["shown"]["registers"][0]["energy"] == shown[3] * 1e3)

    wait(has_arrived)
    set_time(quarter * 900)
    done = (START // 900 + quarter, 0)
    wait(lambda: all((m["next"], m["due"]) == done for m in status("meters") if shown[m["meter"]]))
    set_time(quarter * 900 + 400)
    wait(lambda: [m["missed"] for m in status("meters")] == [quarter > n for n in shown])


def enter_directory() -> None:
    os.chdir(sys.argv[2])
    os.environ.update(WATTLE_URL=f"http://127.0.0.1:{API}", WATTLE_LOG="error", LANG="C")


def main() -> None:
    enter_directory()
    meter = start_devices()
    modbus = f"tcp://127.0.0.1:{MODBUS}/1 --profile generic-float"
    mqtt = f"mqtts://127.0.0.1:{MQTTS}/hall?ca_file=tls.crt --profile home-assistant"
    commission([modbus, f"dlt645+tcp://127.0.0.1:{meter.server.port}/123456789012", mqtt])
    wattle(f"metering amend --meter 2 --from {FIRST} --window peak=08:00-22:00 --reason setup")
    Path("tls.crt").unlink()
    cross_boundary(meter, 0)
    for line in wait(lambda: wattle(f"meter opening {CONFIG}")).splitlines():
        wattle(line.removeprefix("wattle "))
    for quarter in range(1, 9):
        cross_boundary(meter, quarter)
    metrics = get(HEALTH, "/metrics")
    assert all(f"\n{name}" in metrics for name in re.findall(r"wattle_gateway_\w+", ALERTS))

    row = "2,2036-07-01 00:00,5080.000,0.000,3000.000,0.000,2080.000,0.000,43.500"
    wait(lambda: row in wattle(f"meter billing {CONFIG}"))

    # The clock stops between two boundaries, so that the gateway takes no further reading.
    set_time(4 * 3600 + 400)
    statement = f"statement --from {FIRST} --to 2036-06-30T23:45 --format csv"
    wait(lambda: len(wattle(statement).splitlines()) == 25)
    lines = list(csv.DictReader(wattle(statement).splitlines()))
    for point in "123":
        own = [line for line in lines if line["point"] == point]
        # One missing register leaves two intervals estimated. The others cost 10 kWh x 0.8 CNY.
        actual = [(one["used_wh"], one["credit_ncny"]) for one in own if not one["substituted"]]
        assert actual == [("10000", "-8000000000")] * 6, own
    wattle("export --out export")
    wattle("log tables export --trust --out tables")
    signed = list(csv.DictReader(Path("tables/readings.csv").read_text().splitlines()))
    assert {line["outcome"] for line in signed} == {"done"}, signed
    # Seven registers each, and the time-of-use read of meter 2.
    assert [[line["meter"] for line in signed].count(meter) for meter in "123"] == [7, 8, 7]
    Path("billing.csv").write_text(wattle(f"meter billing {CONFIG}"))
    wattle("reading import billing.csv", "gateway")
    print("ok: three meters settled, three gaps reported, nothing rejected")


if __name__ == "__main__":
    main()
