"""acrel.py PROGRAMS DIRECTORY: settles Acrel's three MQTT layouts through mosquitto.

Each meter runs at 36 kW and shares its topic with a neighbor at 72 kW. Their timers are 140 s off
the clock, and their reports arrive 40 s late in one burst.
"""

import csv
import json
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import gateway as bench
from gateway import FIRST, HEALTH, MQTT, START, get, wait, wattle

SERIALS = {"flat": "9001", "nested": "9003", "points": "9005"}


def message(layout: str, serial: str, kwh: float, at: int) -> Any:
    if layout == "flat":
        local = time.strftime("%Y%m%d%H%M%S", time.gmtime(at + 8 * 3600))
        return {"time": local, "meterSN": serial, "meterStatus": "normal", "EPI": kwh}
    if layout == "nested":
        return {"timestamp": at, "reported": {f"0_{serial}": {"state": "ONLINE", "EPI": str(kwh)}}}
    points = [{"id": 0, "val": serial}, {"id": 1, "val": 230.1}, {"id": 28, "val": kwh}]
    return {"data": [{"tp": at * 1000, "point": points}]}


def report(broker: Any, second: int) -> None:
    for layout, own in SERIALS.items():
        for serial, kwh in [(own, 900 + second / 100), ("9002", 1000 + second / 50)]:
            payload = json.dumps(message(layout, serial, kwh, START + second))
            body = bytes([0, len(layout)]) + (layout + payload).encode()
            length = [len(body)] if len(body) < 128 else [len(body) % 128 | 128, len(body) // 128]
            broker.sendall(bytes([0x30, *length]) + body)


def deliver(broker: Any, second: int) -> None:
    def has_arrived() -> bool:
        report(broker, second)
        shown = [it["shown"] for it in json.loads(get(HEALTH, "/status"))["devices"]]
        return all(it and it["registers"][0]["energy"] == 900_000 + second * 10 for it in shown)

    bench.set_time(second + 40)
    wait(has_arrived)


def main() -> None:
    bench.enter_directory()
    Path("broker.conf").write_text(
        f"user root\nlog_type error\nallow_anonymous true\nlistener {MQTT} 127.0.0.1\n"
    )
    bench.spawn("mosquitto", "-c", "broker.conf")
    broker, is_commissioned = bench.connect(), threading.Event()

    def repeat_opening() -> None:
        with suppress(OSError):
            while not is_commissioned.wait(0.2):
                report(broker, -760)

    publisher = threading.Thread(target=repeat_opening, daemon=True)
    publisher.start()
    address = f"mqtt://127.0.0.1:{MQTT}/{{0}}?serial={{1}} --profile acrel-{{0}}"
    bench.commission([address.format(*meter) for meter in SERIALS.items()])
    is_commissioned.set()
    publisher.join()
    for second in range(-460, 4200, 300):
        deliver(broker, second)
        if second == 440:
            wait(lambda: len(wattle(f"meter opening {bench.CONFIG}").splitlines()) == 3)
            for line in wattle(f"meter opening {bench.CONFIG}").splitlines():
                wattle(line.removeprefix("wattle "))

    def meters() -> Any:
        return json.loads(get(HEALTH, "/status"))["meters"]

    wait(lambda: [(it["interpolated"], it["due"]) for it in meters()] == [(5, 0)] * 3)
    bench.set_time(3 * 3600)
    statement = f"statement --from {FIRST} --to 2036-06-30T22:45 --format csv"
    wait(lambda: len(wattle(statement).splitlines()) == 13)
    lines = csv.DictReader(wattle(statement).splitlines())
    # Each interval has 9 kWh at 0.8 CNY, and none is estimated.
    settled = {(one["used_wh"], one["credit_ncny"], one["substituted"]) for one in lines}
    assert settled == {("9000", "-7200000000", "")}, settled
    print("ok: three layouts settled at 28.80 CNY an hour")


if __name__ == "__main__":
    main()
