"""A park of real nodes on loopback and a stepped clock, operated through the binaries."""

import itertools
import json
import shutil
import sys
from pathlib import Path
from typing import Any

from driver import PROGRAMS, Driver, until

HERE = Path(__file__).resolve().parent
START_MS = 1_782_871_200_000  # 2026-07-01 10:00 in Shanghai
IDLE_POLLS = 30
FROM = "--from 2026-07-01T10:00"


def parsed(output: str) -> Any:
    return json.loads(output) if output[:1] in ("{", "[") else None


class Park(Driver):
    def __init__(self, home: Path) -> None:
        super().__init__(home)
        self.environment = {"HOME": str(home)}
        self.now = START_MS - 3_600_000
        self.members: list[int] = []
        self.advance(0)

    def __enter__(self) -> "Park":
        return self

    def __exit__(self, *_: object) -> None:
        self.kill(*self.running)

    def run(
        self, line: str, who: str = "desk", code: int | None = 0, at: tuple[int, ...] = ()
    ) -> Any:
        urls = [self.url(node) for node in at or self.members]
        return parsed(self.wattle(f"--json {line}", who, urls, code))

    def url(self, node: int) -> str:
        return f"https://{self.address(f'api{node}')}"

    def node_log(self, node: int) -> str:
        return self.log(node)

    def rejected(self, line: str, who: str = "desk") -> Any:
        return self.run(line, who, 4)["items"][0]["name"]

    def wattled(self, node: int, line: str, code: int = 0) -> None:
        arguments = [str(PROGRAMS / "wattled"), *line.split(), "--config", f"n{node}/node.toml"]
        self.execute(arguments, code)

    def python(self, script: str, line: str, code: int = 0) -> Any:
        path = str(HERE / "../interop" / script)
        return parsed(self.execute([sys.executable, "-B", path, *line.split()], code))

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

    def configure(self, node: int, text: str) -> None:
        self.append(f"n{node}/node.toml", f"\n{text}")

    def copy(self, source: str, target: str) -> None:
        (self.home / target).parent.mkdir(exist_ok=True, mode=0o700)
        shutil.copy(self.home / source, self.home / target)

    def deliver(self, node: int, registration: str = "") -> None:
        for name in ("genesis", "network.key", f"node-{node}.crt"):
            self.copy(f"desk/{name}", f"n{node}/{name}")
        if registration:
            self.copy(registration, f"n{node}/registration")

    def start(self, *nodes: int, wait: bool = True) -> None:
        for node in nodes:
            self.spawn(node, "wattled", f"run --config n{node}/node.toml")
        if wait:
            until("a leader", lambda: all(self.status(node).get("leader") for node in nodes))

    def restore(self, nodes: list[int], plan: str, source: str) -> None:
        for node in nodes:
            self.deliver(node, plan)
            self.wattled(node, f"restore --from {source}")
        self.members = nodes
        self.start(*nodes)

    def status(self, node: int) -> Any:
        self.assert_running(node)
        rows = self.run("node status", code=None, at=(node,))
        return rows and rows[0].get("status") or {}

    def advance(self, minutes: int) -> None:
        self.now += minutes * 60_000
        self.set_time(self.now)

    def seal(self, minutes: int = 1) -> Any:
        """Lets time pass until the first member has sealed everything, and returns the size."""
        self.advance(minutes)
        polls = itertools.count(1)

        def sealed() -> Any:
            status = self.status(self.members[0])
            size = (status.get("sealed") or {}).get("size")
            is_settled = status.get("next_settlement", 0) >= self.now // 900_000 - 4
            # With nothing due at this minute, the log stays behind the clock.
            is_idle = is_settled and next(polls) % IDLE_POLLS == 0
            is_current = is_idle or status.get("log_time_ms") == self.now
            if size != status.get("tree_size") and is_current:
                self.advance(1)
            return is_settled and size == status["tree_size"] and size

        return until("a seal", sealed)

    def found(self, nodes: list[int], flags: str = "", first: str = FROM.split()[1]) -> None:
        records = f"{self.init(nodes, '')} {flags}"
        self.run(f"park init {records} --first-interval {first} --no-passphrase")
        for node in nodes:
            self.deliver(node)
        (self.home / "policy").write_text(self.run("log policy --genesis desk/genesis")["policy"])
        self.members = nodes

    def new_key(self, who: str, flags: str = "") -> Any:
        return self.run(f"key new --no-passphrase {flags}", who)["key"]
