"""One node on a stepped clock, operated through `wattle`."""

import json
import os
import shlex
import shutil
import socket
import subprocess
import time
import urllib.request
from datetime import timedelta, timezone
from pathlib import Path
from typing import Any

from truth import START, stamp

PROGRAMS = Path(os.environ.get("PROGRAMS", Path(__file__).parent / "../../target/debug")).resolve()
START_MS = int(START.replace(tzinfo=timezone(timedelta(hours=8))).timestamp()) * 1000
# The settings of a real park must not reach this one.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("WATTLE")}
RUNNING: list["Node"] = []
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def free_address() -> str:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{probe.getsockname()[1]}"


class Node:
    def __init__(self, home: Path, first: int) -> None:
        self.home, self.api, self.commands, self.now = home, free_address(), 0, first - 8
        home.mkdir(parents=True)
        listen = f"--api-listen {self.api} --p2p-listen {free_address()}"
        self.run(f"node init --id 1 --building 1 {listen}", data="node")
        self.run(f"park init --node node/node.json --first-interval {stamp(first)} --no-passphrase")
        for name in ("genesis", "network.key"):
            shutil.copy(home / "desk" / name, home / "node")
        with open(home / "node/node.toml", "a", encoding="utf-8") as config:
            config.write("\n[raft]\ntick_ms = 10\n")
            config.write("\n[clock]\nspeed = 2\nwall_base_ms = 0\nbase_ms = 0\n")
            config.write(f"step_file = {json.dumps(str(home / 'clock'), ensure_ascii=False)}\n")

    def start(self, interval: int) -> None:
        self.set_clock(interval)
        testnet = os.environ.get("WATTLE_TESTNET")
        program = [testnet, "node"] if testnet else [str(PROGRAMS / "wattled")]
        with open(self.home / "node.log", "a") as log:
            command = [*program, "run", "--config", f"{self.home}/node/node.toml"]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=ENVIRONMENT)
        RUNNING.append(self)
        self.advance(interval)

    def stop(self) -> None:
        RUNNING.remove(self)
        self.process.terminate()
        self.process.wait()

    def text(self, command: str, code: int = 0, data: str = "desk") -> str:
        """Runs `wattle`, checks its exit code and returns its output. `messages` keeps the rest."""
        flags = f"--no-input --timeout 300 --data-dir {data} --url http://{self.api}"
        arguments = [str(PROGRAMS / "wattle"), *shlex.split(f"{flags} {command}")]
        done = subprocess.run(
            arguments, cwd=self.home, env=ENVIRONMENT, capture_output=True, encoding="utf-8"
        )
        self.messages = done.stderr
        output = f"{done.stdout[:1500]}{done.stderr[-3000:]}"
        assert done.returncode == code, f"wattle {command}: exit code {done.returncode}\n{output}"
        return done.stdout

    def run(self, command: str, code: int = 0, data: str = "desk") -> Any:
        """Counts and logs a command, and returns its JSON output."""
        self.commands += 1
        with open(self.home / "commands.txt", "a", encoding="utf-8") as log:
            print(stamp(self.now), "wattle", command, file=log)
        printed = self.text(f"--json {command}", code, data)
        return json.loads(printed) if printed and code == 0 else None

    def write(self, name: str, lines: list[str]) -> str:
        (self.home / name).write_text("\n".join(lines) + "\n", encoding="utf-8")
        return name

    def set_clock(self, interval: int) -> None:
        assert interval >= self.now, "the clock never goes back"
        self.now = interval
        self.write("clock.new", [str(START_MS + interval * 900_000)])
        os.replace(self.home / "clock.new", self.home / "clock")

    def release_clock(self) -> None:
        """Lets the clock run on at real speed."""
        self.write("clock.new", [f"{START_MS + self.now * 900_000} {int(time.time() * 1000)}"])
        os.replace(self.home / "clock.new", self.home / "clock")

    def advance(self, interval: int) -> Any:
        """Sets the clock, waits until everything due is settled, and returns the node's status."""
        self.set_clock(interval)
        settled = START_MS // 900_000 + interval - 4
        for attempt in range(6000):
            assert self.process.poll() is None, (self.home / "node.log").read_text()[-2000:]
            try:
                with HTTP.open(f"http://{self.api}/v1/status", timeout=120) as response:
                    status = json.load(response)
                if status["leader"] and status["next_settlement"] >= settled:
                    return status
            except OSError:
                pass  # The node is starting or busy.
            time.sleep(min(0.2, 0.01 * (attempt + 1)))
        raise TimeoutError(f"the node did not finish the work due at {stamp(self.now)}")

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
        self.browser.open(self.inspect(f"open --print --key desk/{key}.pem")["url"], timeout=120)

    def get(self, path: str) -> str:
        """A page or an API response in that session."""
        with self.browser.open(f"http://{self.api}{path}", timeout=120) as response:
            return str(response.read().decode())

    def await_close(self, month: str) -> None:
        for _ in range(1200):
            if any(closed["month"] == month for closed in self.inspect("months")["months"]):
                return
            time.sleep(0.5)
        raise TimeoutError(f"{month} did not close")
