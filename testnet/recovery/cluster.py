"""A park of real nodes on loopback and a stepped clock, operated through the binaries."""

import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
PROGRAMS = Path(os.environ.get("PROGRAMS", HERE / "../../target/debug")).resolve()
START_MS = 1_782_871_200_000  # 2026-07-01 10:00 in Shanghai
FROM = "--from 2026-07-01T10:00"


def until(what: str, condition: Callable[[], Any]) -> Any:
    for _ in range(600):
        if result := condition():
            return result
        time.sleep(0.3)
    raise TimeoutError(f"waited in vain for {what}")


class Park:
    def __init__(self, home: Path) -> None:
        self.home, self.now = home, START_MS - 3_600_000
        self.addresses: dict[str, str] = {}
        self.running: dict[int | str, subprocess.Popen[bytes]] = {}
        self.members: list[int] = []
        home.mkdir(parents=True)
        self.advance(0)

    def __enter__(self) -> "Park":
        return self

    def __exit__(self, *_: object) -> None:
        self.kill(*self.running)

    def address(self, name: str) -> str:
        while name not in self.addresses:
            # Below the ephemeral range, so that no outgoing connection takes the port meanwhile.
            address = ("127.0.0.1", 5_000 + int.from_bytes(os.urandom(2), "big") % 2_000)
            text = "{}:{}".format(*address)
            with socket.socket() as probe:
                try:
                    probe.bind(address)
                except OSError:
                    continue
            if text not in self.addresses.values():
                self.addresses[name] = text
        return self.addresses[name]

    def execute(self, arguments: list[str], code: int | None, urls: str = "") -> Any:
        """Checks a program's exit code, and returns its JSON output."""
        env = {"HOME": str(self.home)} | ({"WATTLE_URL": urls} if urls else {})
        done = subprocess.run(arguments, cwd=self.home, env=env, capture_output=True, text=True)
        record = f"$ {shlex.join(arguments)}\n{done.stdout[:3000]}{done.stderr}"
        with open(self.home / "transcript", "a") as transcript:
            transcript.write(record)
        assert code in (None, done.returncode), f"exit {done.returncode}, not {code}: {record}"
        return json.loads(done.stdout) if done.stdout[:1] in ("{", "[") else None

    def run(
        self, line: str, who: str = "desk", code: int | None = 0, at: tuple[int, ...] = ()
    ) -> Any:
        urls = ",".join(f"https://{self.address(f'api{node}')}" for node in at or self.members)
        line = f"--json --no-input --timeout 120 --data-dir {who} {line}"
        return self.execute([str(PROGRAMS / "wattle"), *shlex.split(line)], code, urls)

    def rejected(self, line: str, who: str = "desk") -> Any:
        return self.run(line, who, 4)["items"][0]["name"]

    def wattled(self, node: int, line: str, code: int = 0) -> None:
        arguments = [str(PROGRAMS / "wattled"), *line.split(), "--config", f"n{node}/node.toml"]
        self.execute(arguments, code)

    def python(self, script: str, line: str, code: int = 0) -> Any:
        path = str(HERE / "../interop" / script)
        return self.execute([sys.executable, "-B", path, *line.split()], code)

    def init(self, nodes: list[int], flags: str = "--join", others: tuple[int, ...] = ()) -> str:
        """Creates nodes, and returns the arguments that name them."""
        for node in nodes:
            line = f"node init {flags} --id {node} --building 1"
            for kind in ("api", "p2p"):
                line += f" --{kind}-listen {self.address(f'{kind}{node}')}"
            for peer in {*nodes, *others} - {node}:
                line += f" --peer {peer}={self.address(f'p2p{peer}')}"
            self.run(line, f"n{node}")
            self.configure(node, "[raft]\nsnapshot_entries = 10\nelection_ticks = 30")
            self.configure(node, self.clock())
        return " ".join(f"--node n{node}/node.json" for node in nodes)

    def clock(self) -> str:
        step_file = f'step_file = "{self.home}/clock"'
        return f"[clock]\nspeed = 2\nwall_base_ms = 0\nbase_ms = 0\n{step_file}"

    def configure(self, node: int, text: str) -> None:
        with open(self.home / f"n{node}/node.toml", "a") as config:
            config.write(f"\n{text}\n")

    def copy(self, source: str, target: str) -> None:
        (self.home / target).parent.mkdir(exist_ok=True, mode=0o700)
        shutil.copy(self.home / source, self.home / target)

    def deliver(self, node: int, registration: str = "") -> None:
        for name in ("genesis", "network.key", f"node-{node}.crt"):
            self.copy(f"desk/{name}", f"n{node}/{name}")
        if registration:
            self.copy(registration, f"n{node}/registration")

    def spawn(self, name: int | str, program: str, line: str) -> None:
        with open(self.home / f"{name}.log", "a") as log:
            command = [str(PROGRAMS / program), *line.split()]
            self.running[name] = subprocess.Popen(command, cwd=self.home, stdout=log, stderr=log)

    def start(self, *nodes: int, wait: bool = True) -> None:
        for node in nodes:
            self.spawn(node, "wattled", f"run --config n{node}/node.toml")
        if wait:
            until("a leader", lambda: all(self.status(node).get("leader") for node in nodes))

    def kill(self, *names: int | str) -> None:
        for name in names:
            self.running[name].kill()
            self.running.pop(name).wait()

    def log(self, node: int) -> str:
        return (self.home / f"{node}.log").read_text()

    def status(self, node: int) -> Any:
        assert self.running[node].poll() is None, self.log(node)[-2000:]
        rows = self.run("node status", code=None, at=(node,))
        return rows and rows[0].get("status") or {}

    def advance(self, minutes: int) -> None:
        self.now += minutes * 60_000
        (self.home / "clock.new").write_text(f"{self.now}\n")
        os.replace(self.home / "clock.new", self.home / "clock")

    def seal(self, minutes: int = 1) -> Any:
        """Lets time pass until the first member has sealed everything, and returns the size."""
        self.advance(minutes)

        def sealed() -> Any:
            status = self.status(self.members[0])
            size = (status.get("sealed") or {}).get("size")
            is_settled = status.get("next_settlement", 0) >= self.now // 900_000 - 4
            if size != status.get("tree_size") and status.get("log_time_ms") == self.now:
                self.advance(1)
            return is_settled and size == status["tree_size"] and size

        return until("a seal", sealed)

    def found(self, nodes: list[int], flags: str = "") -> None:
        records = f"{self.init(nodes, '')} {flags}"
        self.run(f"park init {records} --first-interval {FROM.split()[1]} --no-passphrase")
        for node in nodes:
            self.deliver(node)
        (self.home / "policy").write_text(self.run("log policy --genesis desk/genesis")["policy"])
        self.members = nodes

    def new_key(self, who: str, flags: str = "") -> Any:
        return self.run(f"key new --no-passphrase {flags}", who)["key"]
