"""Runs Wattle's programs as real processes, on loopback and on a stepped clock."""

import json
import os
import random
import shlex
import socket
import subprocess
import time
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import Any

PROGRAMS = Path(os.environ.get("PROGRAMS", Path(__file__).parent / "../../target/debug")).resolve()
# The deadline of every wait. It only ends a test that hangs, so load decides no result.
DEADLINE_S = 300
RESERVED: deque[socket.socket] = deque(maxlen=256)


def free_port() -> int:
    """A TCP port that stays reserved in the way of `node/src/ports.rs`.

    It is below the ephemeral range, and other tests skip it while its UDP port is bound.
    """
    for port in random.SystemRandom().sample(range(16_000, 32_000), 1_000):
        with socket.socket(type=socket.SOCK_DGRAM) as reservation, socket.socket() as probe:
            try:
                reservation.bind(("127.0.0.1", port))
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
            RESERVED.append(reservation.dup())
            return port
    raise OSError("no loopback port is free")


def until(what: str, condition: Callable[[], Any], seconds: float = DEADLINE_S) -> Any:
    """Returns the first true value of a condition. Only the pauses count toward `seconds`."""
    waited, pause = 0.0, 0.01
    while not (result := condition()):
        if waited > seconds:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(pause)
        waited, pause = waited + pause, min(0.3, pause + 0.01)
    return result


def start_commands(terms: str, has_billing: bool) -> list[str]:
    """The commands that complete a new park with this --demand and --fee."""
    if has_billing:
        return [f"registrar start {terms}"]
    return [
        "registrar start --no-month-close",
        "registrar participant park-operator --id 0",
        f"registrar month-close set {terms} --vat 13% --residue-owner park-operator",
        "registrar rules activate month-close",
    ]


class Driver:
    """The processes of one park, which keeps all its files below `home`."""

    timeout_s = DEADLINE_S

    def __init__(self, home: Path) -> None:
        self.home = home
        self.addresses: dict[str, str] = {}
        self.running: dict[int | str, subprocess.Popen[bytes]] = {}
        # The settings of a real park must not reach this one.
        self.environment = {k: v for k, v in os.environ.items() if not k.startswith("WATTLE")}
        home.mkdir(parents=True)

    def address(self, name: str) -> str:
        """A free loopback address, which is the same for each call with this name."""
        if name not in self.addresses:
            self.addresses[name] = f"127.0.0.1:{free_port()}"
        return self.addresses[name]

    def execute(self, arguments: list[str], code: int | None) -> str:
        """Checks a program's exit code and returns its output. `messages` keeps the rest."""
        done = subprocess.run(
            arguments, cwd=self.home, env=self.environment, capture_output=True, encoding="utf-8"
        )
        self.messages = done.stderr
        record = f"$ {shlex.join(arguments)}\n{done.stdout[:3000]}{done.stderr[-3000:]}"
        with open(self.home / "transcript", "a", encoding="utf-8") as transcript:
            transcript.write(record)
        assert code in (None, done.returncode), f"exit {done.returncode}, not {code}: {record}"
        return done.stdout

    def wattle(self, line: str, data: str, urls: list[str], code: int | None) -> str:
        flags = ["--no-input", "--timeout", str(self.timeout_s), "--data-dir", data]
        flags += [word for url in urls for word in ("--url", url)]
        return self.execute([str(PROGRAMS / "wattle"), *flags, *shlex.split(line)], code)

    def spawn(self, name: int | str, program: str, line: str) -> None:
        """Starts a program of `PROGRAMS`, or at an absolute path, which logs to `NAME.log`."""
        command = [str(PROGRAMS / program), *shlex.split(line)]
        with open(self.home / f"{name}.log", "a") as log:
            self.running[name] = subprocess.Popen(
                command,
                cwd=self.home,
                env=self.environment,
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
            )

    def kill(self, *names: int | str) -> None:
        for name in names:
            self.running[name].kill()
            self.running.pop(name).wait()

    def log(self, name: int | str) -> str:
        return (self.home / f"{name}.log").read_text(encoding="utf-8")

    def assert_running(self, name: int | str) -> None:
        assert self.running[name].poll() is None, self.log(name)[-2000:]

    def write(self, name: str, lines: list[str]) -> str:
        (self.home / name).write_text("\n".join(lines) + "\n", encoding="utf-8")
        return name

    def append(self, name: str, text: str) -> None:
        with open(self.home / name, "a", encoding="utf-8") as file:
            print(text, file=file)

    def clock(self) -> str:
        """The section that makes a program's configuration follow `set_time`."""
        step_file = json.dumps(str(self.home / "clock"), ensure_ascii=False)
        return f"[clock]\nspeed = 2\nwall_base_ms = 0\nbase_ms = 0\nstep_file = {step_file}"

    def set_time(self, time_ms: int, runs_on: bool = False) -> None:
        """Sets the park's time, which then stands still or runs on at real speed."""
        since = f" {int(time.time() * 1000)}" if runs_on else ""
        self.write("clock.new", [f"{time_ms}{since}"])
        os.replace(self.home / "clock.new", self.home / "clock")
