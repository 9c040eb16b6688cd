"""The park of the guide "Grow to a node in each building", and separate commands that build it."""

import json
import os
import re
import shlex
import signal
import time
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from campus import DATA, Campus
from cluster import HERE
from driver import DEADLINE_S, until
from meter import serve, serve_inverter
from terminal import Terminal

GUIDE = (HERE / "../../docs/guides/operator/buildings.md").read_text(encoding="utf-8")
COMMANDS = "".join(re.findall(r"```sh\n(.*?)```", GUIDE, re.DOTALL)).splitlines()
MONTH_MS = 1_785_513_600_000  # 2026-08-01 00:00 in Shanghai
MINUTE_MS, QUARTER_MS = 60_000, 900_000
START_MS = MONTH_MS + (59 * 60 + 1) * MINUTE_MS
PHRASE = "a long sentence"
DESK = ".local/share/wattle"

OFFICE, WAREHOUSE, MILL, REGULATOR = 1, 5, 6, 7
# Each meter's power in watts, and its register in kWh at the month's start.
METERS = {1: (24_000, 870_000), 2: (6_000, 45_000), 3: (42_000, 310_000), 4: (60_000, 91_000)}
INVERTER = 3


class Estate(Campus):
    """Counts what its people type, copy from a screen, and carry as a file."""

    def __init__(self, home: Path) -> None:
        super().__init__(home)
        self.now = START_MS
        self.advance(0)
        self.is_impatient = False
        self.commands: list[Terminal] = []
        self.copied: list[str] = []
        self.moved: list[str] = []
        self.untyped = set(COMMANDS)
        self.devices: dict[int, str] = {}
        # The meters of each machine whose gateway runs.
        self.gateways = {1: [1], 2: [2, 3], 3: [4]}

        self.shell(f"cc -shared -fPIC {HERE}/clock.c -o clock.so; mkdir bin")
        self.shell(f"touch -d @{START_MS // 1000 - int(time.time())} shift")
        sudo = ["#!/bin/sh", '[ "$1" != -u ] || shift 2', 'exec "$@"']
        (home / self.write("bin/sudo", sudo)).chmod(0o755)
        self.environment |= {
            "PATH": f"{home}/bin:{self.environment['PATH']}",
            "LD_PRELOAD": str(home / "clock.so"),
            "CLOCK_SHIFT": str(home / "shift"),
            "BROWSER": "true",
        }
        (home / self.write("pass", [PHRASE])).chmod(0o600)

    def add_computer(
        self, machine: int, has_packages: bool = False, is_office: bool = False
    ) -> None:
        self.add_machine(machine)
        self.shell("mount -t tmpfs none /var/lib; cp -a /etc etc; mount --bind etc /etc", machine)
        self.shell("mkdir -p /etc/systemd/system", machine)
        if has_packages:
            self.shell("cd /var/lib; mkdir wattle-gateway wattle-meters wattle-battery", machine)
        # The office's user is not root, and so cannot use the packaged node's directory.
        if has_packages and not is_office:
            self.shell(f"mkdir -m 700 {DATA}", machine)

    def terminal(self, machine: int, line: str) -> Terminal:
        if " meter add " not in line and "systemctl" not in line:
            line += f" --timeout {DEADLINE_S}"
        arguments = shlex.split(f"{self.inside(machine)} {line}")
        return Terminal(arguments, self.home, self.environment)

    def check(self, machine: int, start: str, *changes: tuple[str, str]) -> Terminal:
        """Types the guide's command that starts so, with the user's own values put in."""
        line = next(command for command in COMMANDS if command.startswith(start))
        self.untyped.discard(line)
        for old, new in changes:
            assert old in line, line
            line = line.replace(old, new)
        return self.terminal(machine, line)

    def type(self, machine: int, start: str, *changes: tuple[str, str]) -> Terminal:
        """The same for a step on the way, which counts."""
        self.commands.append(self.check(machine, start, *changes))
        return self.commands[-1]

    def paste(self, machine: int, line: str) -> Terminal:
        """The same for a printed command, of which the guide shows an example."""
        self.untyped.discard(re.sub(r"join \S+", "join TOKEN", line))
        self.commands.append(self.terminal(machine, line))
        return self.commands[-1]

    def power_off(self, machine: int) -> None:
        holder = Path(f"/proc/{self.running[machine].pid}")
        network = (holder / "ns/net").readlink()

        def kill_all() -> bool:
            has_found = False
            for process in Path("/proc").glob("[0-9]*"):
                with suppress(OSError):
                    if process != holder and (process / "ns/net").readlink() == network:
                        os.kill(int(process.name), signal.SIGKILL)
                        has_found = True
            return not has_found

        until("the machine's end", kill_all)
        self.gateways.pop(machine, None)

    def copy_text(self, screen: Terminal, pattern: str) -> str:
        self.copied.append(screen.shown(pattern)[1])
        return self.copied[-1]

    def script(self, machine: int, line: str, code: int | None = 0) -> str:
        flags = f"--timeout {DEADLINE_S} --passphrase-file {self.home}/pass"
        return self.execute(shlex.split(f"{self.inside(machine)} wattle {flags} {line}"), code)

    def query(self, machine: int, line: str) -> Any:
        return json.loads(self.script(machine, f"--json {line}"))

    def register_wh(self, meter: int) -> int:
        watts, opening_kwh = METERS[meter]
        return opening_kwh * 1_000 + watts * ((self.now - MONTH_MS) // MINUTE_MS) // 60

    def device(self, meter: int) -> str:
        """What `meter add` needs to know of a device, which is first connected to the switch."""
        register, watts = partial(self.register_wh, meter), METERS[meter][0]
        if meter not in self.devices and meter == INVERTER:
            self.devices[meter] = serve_inverter(register, watts, self.office)
        elif meter not in self.devices:
            address = serve(register, 0, watts, self.office)
            self.devices[meter] = f"{address} --profile generic-integer"
        return self.devices[meter]

    def gateway_status(self, machine: int) -> Any:
        request = "printf 'GET /status HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3"
        answer = self.shell(f"(exec 3<>/dev/tcp/127.0.0.1/8090; {request}) || true", machine)
        return json.loads(answer[answer.index("{") :]) if "{" in answer else {}


def unlock(screen: Terminal) -> Terminal:
    screen.answer("Passphrase for", PHRASE)
    return screen


def choose_passphrase(screen: Terminal) -> Terminal:
    screen.answer("New passphrase:", PHRASE)
    screen.answer("Confirm passphrase:", PHRASE)
    return screen


def start_office(estate: Estate, is_always_on: bool) -> None:
    estate.add_computer(OFFICE, has_packages=True, is_office=True)
    estate.members = [OFFICE]
    screen = estate.type(OFFICE, "wattle setup", *[(" --service", "")] * (not is_always_on))
    screen.answer("park's name:", "Harbor")
    screen.answer("province", "Shanghai")
    screen.answer(r"\(2\)\?", "2")
    screen.answer("meters read", "")
    screen.answer("Keep a backup", "")
    choose_passphrase(screen)
    screen.answer("recovery key", "")
    screen.answer("last bill now", "n")
    screen.answer("code that it shows", "")
    assert ("starts with the computer" in screen.text()) == is_always_on
    screen.shown("Keep this window open")
    screen.interrupt()

    if not is_always_on:
        config = f"m{OFFICE}/{DESK}/node/node.toml"
        until("the node's end", lambda: not estate.status(OFFICE))
        estate.append(config, (estate.home / f"m{OFFICE}/clock.toml").read_text())
        estate.script(OFFICE, "setup")

    estate.write(f"m{OFFICE}/tenants.csv", GUIDE.split("```csv\n")[1].split("\n```")[:1])
    screen = unlock(estate.type(OFFICE, "wattle registrar import"))
    later = {r"\(n to skip\):": "n", r"building 2 now\? \S+": "n"}
    screen.converse({**later, r"\[Y/n\]": "y"})


def add_device(estate: Estate, machine: int, meter: int) -> None:
    own = f"{'generation' if meter == INVERTER else 'import'}={meter}"
    line = f"sudo -u wattle-gateway wattle meter add {estate.device(meter)} --meter {own}"
    estate.terminal(machine, line).finish()


def state_openings(screen: Terminal, meters: list[int]) -> None:
    for meter in meters:
        screen.answer("as displayed:", str(METERS[meter][1]))
        if meter != INVERTER:
            screen.answer("transformer ratio, such as", "1")
    screen.answer("report these meters", "y")


def state_prices(screen: Terminal) -> None:
    """The office skipped these in setup, and is not asked after this."""
    screen.answer("last bill now", "y")
    screen.answer("bill's hours", "valley 0:00-8:00, peak 16:00-22:00")
    for band, price in (("peak", "1.10"), ("flat", "0.4517+0.2483"), ("valley", "0.45")):
        screen.answer(f"Price in the {band}", price)
    screen.answer("Sign these prices", "y")
    screen.shown("prices are recorded")


def read_main_meter(estate: Estate) -> None:
    add_device(estate, OFFICE, 1)
    estate.terminal(OFFICE, "sudo systemctl enable --now wattle-gateway").finish()
    screen = unlock(estate.terminal(OFFICE, "wattle metering adopt"))
    state_openings(screen, [1])
    state_prices(screen)
    screen.finish()


def add_building(estate: Estate, number: int, meters: list[int]) -> Terminal:
    """Returns the office's screen, which may have another question."""
    estate.add_computer(number, has_packages=True)
    office = unlock(estate.terminal(OFFICE, f"wattle node register --building {number}"))
    token = estate.copy_text(office, r"node join (\S+) --building")
    assert re.findall(r"--meter \w+=(\d)", office.text()) == [str(meter) for meter in meters]

    for meter in meters:
        add_device(estate, number, meter)
    flags = f"--building {number}{' --gateway' * bool(meters)}"
    machine = estate.terminal(number, f"sudo wattle --data-dir {DATA} node join {token} {flags}")
    office.answer("Type the fingerprint", estate.copy_text(machine, r"fingerprint: (\S+) "))
    machine.finish()
    if meters:
        state_openings(office, meters)
    return office


def promote(estate: Estate, office: Terminal, voters: list[int]) -> None:
    office.answer("shall they vote", "y")
    await_voters(estate, voters)
    office.finish()


def await_voters(estate: Estate, voters: list[int]) -> None:
    def have_sealed() -> bool:
        estate.advance(1)
        time.sleep(1)
        status = estate.status(OFFICE)
        return bool(status["voters"] == voters == (status["sealed"] or {}).get("cosigners"))

    until("the new voters' seal", have_sealed, 10)


def invite(estate: Estate, name: str, machine: int) -> None:
    estate.add_computer(machine)
    office = unlock(estate.terminal(OFFICE, f"wattle invite {name}"))
    link = estate.copy_text(office, r"(https:\S+) ")

    # A link to another park pins nothing, and makes no key.
    other = link[:-1] + ("1" if link.endswith("0") else "0")
    assert "another park" in estate.terminal(machine, f"wattle login {other}").finish(5)
    assert not (estate.home / f"m{machine}/{DESK}").exists()

    tenant = choose_passphrase(estate.terminal(machine, f"wattle login {link} --encrypt"))
    office.answer("Code shown", estate.copy_text(tenant, r"by phone: (\d{3} \d{3})"))
    assert f"joined as {name}" in tenant.finish()
    office.finish()


def deliver_until(estate: Estate, end_ms: int, is_recording: bool = True) -> None:
    """Lets the gateways read each boundary. They keep the readings unless the park is recording."""

    def holds_in_time(minute: int) -> bool:
        """A gateway polls only when the clock moves, so it keeps moving while the test waits."""
        estate.now += 200
        estate.advance(0)
        time.sleep(0.1)
        all_status = [estate.gateway_status(machine) for machine in estate.gateways]
        meters = [meter for status in all_status for meter in status.get("meters", [])]
        shown = [it["shown"] for status in all_status for it in status.get("devices", [])]
        registers = [device["registers"][0]["energy"] for device in shown if device]
        true_wh = [estate.register_wh(meter) for own in estate.gateways.values() for meter in own]
        progress = {(meter["next"], meter["due"] * is_recording) for meter in meters}
        has_signed = minute < 15 or progress <= {(estate.now // QUARTER_MS, 0)}
        return has_signed and sorted(registers) == sorted(true_wh)

    while estate.now < end_ms:
        quarter = estate.now - estate.now % QUARTER_MS
        for minute in (14, 15):
            estate.now = max(estate.now, quarter + minute * MINUTE_MS)
            try:
                until(f"the gateways at minute {minute}", partial(holds_in_time, minute))
            except TimeoutError as error:
                logs = [estate.log(f"m{it}/wattle-gateway")[-700:] for it in estate.gateways]
                raise TimeoutError("\n".join([str(error), *logs])) from None


def net_wh(bill: Any) -> int:
    """The energy that a bill charges, less the energy that it credits."""
    signs = {"grid_energy": 1, "forward_bought": 1, "pool_bought": 1, "wheeling": 0}
    signs |= {"feed_in": -1, "forward_sold": -1, "pool_sold": -1}
    return sum(signs[line["kind"]] * line["energy"] for line in bill["lines"])


def admit_regulator(estate: Estate) -> None:
    estate.add_computer(REGULATOR)
    estate.copy(f"m{OFFICE}/{DESK}/policy", f"m{REGULATOR}/policy")
    estate.moved.append("policy")

    screen = choose_passphrase(estate.type(REGULATOR, "wattle key new"))
    key = estate.copy_text(screen, r"([0-9a-f]{64})")
    assert "--role regulator" in screen.finish()
    unlock(estate.type(OFFICE, "wattle registrar key add", ("KEY", key))).finish()

    estate.seal()
    estate.copied.append(estate.url(2))
    unlock(estate.type(REGULATOR, "wattle export")).finish()
    estate.moved.append("audit.zip")
    estate.shell("ip link set eth0 down", REGULATOR)
