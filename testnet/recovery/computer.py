"""The office's computer, whose system clock starts early on 1 August 2026."""

import json
import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from campus import Campus, isolate
from cluster import HERE
from driver import until
from terminal import Terminal

START_S = 1_785_520_800  # 2026-08-01 02:00 in Shanghai
HOUR = 3_600
PARK = "--name Harbor --province zhejiang --start this-month"
RESTORE = "setup --restore usb/wattle --yes"


class Desktop(Campus):
    """The office's computer, with a USB disk and a safe."""

    def __init__(self, home: Path) -> None:
        super().__init__(home)
        self.desk = home / "desk"
        self.hosts[1] = self.office
        self.slept_s = 0
        self.shell(f"cc -shared -fPIC {HERE}/clock.c -o clock.so; mkdir usb safe")
        self.shell("[ ! -d /media ] || mount -t tmpfs none /media")
        self.environment |= {
            "LD_PRELOAD": str(home / "clock.so"),
            "CLOCK_SHIFT": self.set_shift("shift", START_S - int(time.time())),
            "CLOCK_SLEPT": self.set_shift("slept", 0),
        }
        self.use_passphrase("a long sentence")

    def set_shift(self, name: str, seconds: int) -> str:
        path = self.home / name
        with open(path, "a"):
            os.utime(path, (0, seconds))
        return str(path)

    def use_passphrase(self, text: str) -> None:
        (self.home / self.write("pass", [text])).chmod(0o600)
        self.environment["WATTLE_PASSPHRASE_FILE"] = str(self.home / "pass")

    def sleep(self, seconds: int) -> None:
        self.slept_s += seconds
        self.set_shift("slept", self.slept_s)

    def export(self, name: str) -> None:
        """Skips the minute until the next seal."""
        self.sleep(60)
        self.run(f"export --out {name} --wait")

    def behind_s(self) -> float:
        """How far the park's time is behind the computer's."""
        now = time.time() + (self.home / "shift").stat().st_mtime + self.slept_s
        return float(now - self.status(1)["park_time_ms"] / 1000)

    def found_park(self, flags: str = "--backup usb/wattle") -> Any:
        summary = self.run(f"setup {PARK} --host-name {self.office} {flags}")
        self.run("registrar participant mill")
        return summary

    def pay(self, reference: str, who: str = "desk") -> None:
        self.run(f"treasurer deposit --participant mill --amount 9 --reference {reference}", who)

    def payments(self, who: str = "desk") -> list[str]:
        listed = self.run("billing payment list", who)
        return sorted(re.findall(r'"(P\d)"', json.dumps(listed)))

    def process(self, who: str = "desk") -> int:
        return int(json.loads((self.home / who / "node/ready.json").read_text())["pid"])

    def power_off(self) -> None:
        """Kills the node and its keeper."""
        keeper = self.desk / "backup.lock"
        for process in [self.process(), *([int(keeper.read_text())] if keeper.exists() else [])]:
            os.kill(process, signal.SIGKILL)
        until("the node to end", lambda: not self.is_running())

    def is_running(self, who: str = "desk") -> bool:
        return subprocess.call(["flock", "-sn", self.home / who / "node/wal.lock", "true"]) != 0

    def await_keeper(self) -> None:
        """Waits until the process that keeps the backup has ended."""
        is_free = ["flock", "-sn", str(self.desk / "backup.lock"), "true"]
        until("the keeper's end", lambda: subprocess.call(is_free) == 0)

    def await_backup(self) -> None:
        size = self.status(1)["tree_size"]
        position = next(self.home.glob("usb/wattle/office-*")) / "backup-position.json"
        until("the backup", lambda: json.loads(position.read_text())["entries"] >= size)

    def refuses(self, line: str, text: str, who: str = "desk", code: int = 1) -> str:
        """Returns the arguments of the last `wattle` command in the remedy."""
        self.run(line, who, code)
        assert text in self.messages, self.messages
        return self.messages.split("wattle ")[-1].strip()


def open_window(desktop: Desktop, line: str) -> Terminal:
    """A command in a terminal, whose user types the passphrase."""
    environment = dict(desktop.environment, BROWSER="true")
    del environment["WATTLE_PASSPHRASE_FILE"]
    return Terminal(["wattle", "--data-dir", "desk", *line.split()], desktop.home, environment)


def run_alone(case: Callable[[Desktop], None]) -> None:
    """Runs a case in a network of its own."""
    isolate()
    with tempfile.TemporaryDirectory(prefix="wattle-desktop.", ignore_cleanup_errors=True) as home:
        desktop = Desktop(Path(home) / "campus")
        try:
            case(desktop)
        finally:
            desktop.shell('for disk in m[0-9]; do umount -l "$disk" || true; done')
