"""One node on a stepped clock, operated through `wattle`."""

import json
import os
import shutil
import urllib.request
from datetime import timedelta, timezone
from pathlib import Path
from typing import Any

from driver import DEADLINE_S, Driver, until
from truth import START, stamp

START_MS = int(START.replace(tzinfo=timezone(timedelta(hours=8))).timestamp()) * 1000
RUNNING: list["Node"] = []
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Node(Driver):
    # Further options of `park init`.
    founding = ""

    def __init__(self, home: Path, first: int, now: int | None = None) -> None:
        """A park whose clock starts after its first interval moves in with its past."""
        super().__init__(home)
        self.api, self.commands, self.now = self.address("api"), 0, now or first - 8
        self.create(first)

    def create(self, first: int) -> None:
        listen = f"--api-listen {self.api} --p2p-listen {self.address('p2p')}"
        self.run(f"node init --id 1 --building 1 {listen}", data="node")
        # Without one of these flags, the rules would depend on this computer's date.
        rules = "--move-in" if self.now > first else "--rules final-runs --rules fairness"
        start = f"--first-interval {stamp(first)} {rules}"
        self.run(f"park init --node node/node.json {start} {self.founding} --no-passphrase")
        for name in ("genesis", "network.key"):
            shutil.copy(self.home / "desk" / name, self.home / "node")
        self.append("node/node.toml", f"\n[raft]\ntick_ms = 10\n\n{self.clock()}")

    def start(self, interval: int) -> None:
        self.set_clock(interval)
        testnet = os.environ.get("WATTLE_TESTNET")
        program, command = (os.path.abspath(testnet), "node run") if testnet else ("wattled", "run")
        self.spawn("node", program, f"{command} --config node/node.toml")
        self.process = self.running["node"]
        RUNNING.append(self)
        self.advance(interval)

    def stop(self) -> None:
        RUNNING.remove(self)
        self.process.terminate()
        self.process.wait()

    def text(self, command: str, code: int | None = 0, data: str = "desk") -> str:
        """Runs `wattle`, checks its exit code and returns its output."""
        return self.wattle(command, data, [f"http://{self.api}"], code)

    def run(self, command: str, code: int | None = 0, data: str = "desk") -> Any:
        """Counts and logs a command, and returns its JSON output."""
        self.commands += 1
        self.append("commands.txt", f"{stamp(self.now)} wattle {command}")
        printed = self.text(f"--json {command}", code, data)
        return json.loads(printed) if printed and code == 0 else None

    def set_clock(self, interval: int) -> None:
        assert interval >= self.now, "the clock never goes back"
        self.now = interval
        self.set_time(START_MS + interval * 900_000)

    def release_clock(self) -> None:
        """Lets the clock run on at real speed."""
        self.set_time(START_MS + self.now * 900_000, runs_on=True)

    def advance(self, interval: int) -> Any:
        """Sets the clock, waits until everything due is settled, and returns the node's status."""
        self.set_clock(interval)
        due = START_MS // 900_000 + interval - 4

        def settled() -> Any:
            self.assert_running("node")
            try:
                with HTTP.open(f"http://{self.api}/v1/status", timeout=DEADLINE_S) as response:
                    status = json.load(response)
            except OSError:
                return None  # The node is starting or busy.
            return status["leader"] and status["next_settlement"] >= due and status

        return until(f"the work due at {stamp(self.now)}", settled, 1200)

    def idle_until(self, interval: int) -> None:
        """Advances by the hour, because a longer step would count as an outage."""
        while self.now < interval:
            self.advance(min(self.now + 4, interval))

    def inspect(self, command: str) -> Any:
        """A query that only the comparison needs, which does not count as office work."""
        return json.loads(self.text(f"--json {command}"))

    def sign_in(self, key: str) -> None:
        """Opens a browser session with a key of the office's directory."""
        cookies = urllib.request.HTTPCookieProcessor()
        self.browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), cookies)
        url = self.inspect(f"open --print --key desk/{key}.pem")["url"]
        self.browser.open(url, timeout=DEADLINE_S)

    def get(self, path: str) -> str:
        """A page or an API response in that session."""
        with self.browser.open(f"http://{self.api}{path}", timeout=DEADLINE_S) as response:
            return str(response.read().decode())

    def await_close(self, month: str) -> None:
        until(
            f"{month} to close",
            lambda: any(closed["month"] == month for closed in self.inspect("months")["months"]),
            600,
        )
