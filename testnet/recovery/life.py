"""Two months of the guide's park, with events that a seed draws at awkward times."""

import heapq
import itertools
import json
import os
import random
import re
import shlex
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from campus import DATA
from driver import until
from estate import (
    DESK,
    INVERTER,
    METERS,
    MILL,
    MINUTE_MS,
    MONTH_MS,
    OFFICE,
    QUARTER_MS,
    REGULATOR,
    START_MS,
    Estate,
    add_building,
    add_device,
    admit_regulator,
    deliver_until,
    invite,
    net_wh,
    promote,
    read_main_meter,
    start_office,
)
from meter import serve_inverter
from sweep import Reader
from terminal import Terminal

HOUR_MS = 60 * MINUTE_MS
DAY_MS = 24 * HOUR_MS
MONTHS = {
    "2026-08": (MONTH_MS, MONTH_MS + 31 * DAY_MS),
    "2026-09": (MONTH_MS + 31 * DAY_MS, MONTH_MS + 61 * DAY_MS),
}
END_MS = MONTHS["2026-09"][1]
EVENTS = 10
METERS_IN = {1: [1], 2: [2, 3], 3: [4]}
GATEWAY = "/var/lib/wattle-gateway"
OFFICE_READS = """node status, months, billing status, billing draft, billing payment list,
metering list, park list, book, prices, balance --participant mill""".replace("\n", " ").split(", ")
TENANT_READS = ["status", "usage", "trades", "orders"]
DEPOSIT = "treasurer deposit --participant '#2' --amount 1 --reference OLD --yes"
ORDER = "buy 1kWh --price 0.5 --at {tomorrow} --yes"


class Life:
    """The park, and what its people know to be true."""

    def __init__(self, estate: Estate, seed: int) -> None:
        self.estate = estate
        self.chance = random.Random(seed)
        self.agenda: list[tuple[int, int, Callable[[], None]]] = []
        self.numbers = itertools.count(10)
        self.new_machines = itertools.count(10)
        # Each building's machine. The office is in building 1.
        self.machines = {1: OFFICE, 2: 2, 3: 3}
        self.has_three_voters = self.chance.random() < 0.4
        self.old_offices: list[int] = []
        self.payments: list[str] = []
        # Each retired key's file, with a command that it could once sign.
        self.retired_keys: dict[Path, str] = {}
        # The meters whose gateway was off at the end of August.
        self.unread: set[int] = set()
        self.billed_wh: dict[str, dict[int, int]] = {}
        self.policy = "policy"

    @property
    def office(self) -> int:
        return self.machines[1]

    def live(self) -> None:
        self.found()
        for month, (_, end_ms) in MONTHS.items():
            self.plan(end_ms + 12 * HOUR_MS, partial(self.approve, month))
        for _ in range(EVENTS):
            self.plan(self.draw_time(), self.cause_event)

        while self.agenda:
            time_ms, _, step = heapq.heappop(self.agenda)
            self.pass_until(time_ms)
            step()
        assert list(self.billed_wh) == list(MONTHS)

    def found(self) -> None:
        estate = self.estate
        start_office(estate, is_always_on=True)
        read_main_meter(estate)
        add_building(estate, 2, METERS_IN[2]).finish()
        office = add_building(estate, 3, METERS_IN[3])
        if self.has_three_voters:
            promote(estate, office, [1, 2, 3])
        else:
            office.converse({r"shall they vote\? \S+": "n"})

        invite(estate, "mill", MILL)
        admit_regulator(estate)
        estate.shell("ip link set eth0 up", REGULATOR)

    # Time

    def plan(self, time_ms: int, step: Callable[[], None]) -> None:
        heapq.heappush(self.agenda, (time_ms, next(self.numbers), step))

    def draw_time(self) -> int:
        """Most events are close to billing's start, a month's end, its approval or its close."""
        end_ms = self.chance.choice([end_ms for _, end_ms in MONTHS.values()])
        awkward = [START_MS, *(end_ms + hours * HOUR_MS for hours in (-3, 0, 11, 13, 83))]
        anytime = [self.chance.randrange(START_MS, END_MS) for _ in range(3)]
        return self.chance.choice(awkward + anytime) + self.chance.randrange(HOUR_MS)

    def pass_until(self, end_ms: int, is_recording: bool = True) -> None:
        """The gateways read every second day, and at each month's end."""
        estate = self.estate
        end_ms -= end_ms % QUARTER_MS
        while estate.now < end_ms:
            stops = [end_ms, estate.now - estate.now % QUARTER_MS + 2 * DAY_MS]
            stop_ms = min(stops + [end for _, end in MONTHS.values() if end > estate.now])
            estate.now = max(estate.now, stop_ms - QUARTER_MS)
            deliver_until(estate, stop_ms, is_recording)
            if stop_ms == MONTHS["2026-08"][1]:
                self.unread = {*METERS} - {*itertools.chain(*estate.gateways.values())}

        # The machines' own clocks follow, and never go back.
        shift = estate.home / "shift"
        shift_s = max(int(shift.stat().st_mtime), estate.now // 1_000 - int(time.time()))
        os.utime(shift, (0, shift_s))

    def local_time(self, later_ms: int = 0) -> str:
        moment_s = (self.estate.now + later_ms) // 1_000 + 8 * 3_600
        return time.strftime("%Y-%m-%dT%H:%M", time.gmtime(moment_s))

    # Machines

    def script(self, line: str, code: int | None = 0) -> str:
        return self.estate.script(self.office, line, code)

    def terminal(self, machine: int, line: str) -> Terminal:
        passphrase = f"--passphrase-file {self.estate.home}/pass"
        return self.estate.terminal(machine, f"wattle {passphrase} {line}")

    def boot(self, building: int) -> None:
        machine = self.machines[building]
        node = "wattle-park" if building == 1 else "wattled"
        self.estate.shell(f"systemctl start {node}; systemctl start wattle-gateway", machine)
        self.estate.gateways[machine] = METERS_IN[building]
        until("the node", partial(self.estate.status, machine))

    def install_machine(self, building: int) -> int:
        """Switches a building's machine off for good, and puts an empty one in its place."""
        old = self.machines[building]
        new = next(self.new_machines)
        self.estate.power_off(old)
        for meter in METERS_IN[building]:
            self.retire_meter_key(old, meter)

        self.estate.add_computer(new, has_packages=True, is_office=building == 1)
        self.machines[building] = new
        self.estate.members = [self.office]
        return new

    def join(self, building: int, flags: str = "") -> None:
        """Half of the offered promotions are declined, and left to the steps of `doctor`."""
        office = self.terminal(self.office, f"node register --building {building}")
        token = office.shown(r"node join (\S+) --building")[1]
        line = f"wattle --data-dir {DATA} node join {token} --building {building} --yes {flags}"
        machine = self.estate.terminal(self.machines[building], line)
        office.answer("Type the fingerprint", machine.shown(r"fingerprint: (\S+) ")[1])
        machine.finish()

        vote = "y" if self.has_three_voters and self.chance.random() < 0.5 else "n"
        office.converse({r"shall they vote\? \S+": vote, r"\[(y/N|Y/n)\]": "y"})

    # Events

    def cause_event(self) -> None:
        events = [self.replace_device, self.replace_machine, self.replace_office, self.cut_power]
        events += [self.cut_power, self.end_tenant_key, self.rotate_treasurer_key]
        events += [self.bring_back_office] * 3 * bool(self.old_offices)
        events += [self.begin_promotion] * (not self.has_three_voters)
        event = self.chance.choice(events)
        voters = self.estate.status(self.office)["voters"]
        print(f"{self.local_time()} {event.__name__}, with voters {voters}", flush=True)

        # An event takes some minutes, in which no gateway is made to read a month's end.
        for _, end_ms in MONTHS.values():
            if 0 < end_ms - self.estate.now < HOUR_MS:
                self.pass_until(end_ms)
        event()
        self.follow_remedies()
        self.check()

    def replace_device(self) -> None:
        """The new device has counted 5 kWh elsewhere."""
        estate = self.estate
        building = self.chance.choice([1, 2, 3])
        machine = self.machines[building]
        meter = self.chance.choice(METERS_IN[building])
        last_wh = estate.register_wh(meter)
        watts, opening_kwh = METERS[meter]
        METERS[meter] = (watts, opening_kwh - last_wh // 1_000 + 5)

        self.retire_meter_key(machine, meter)
        if meter == INVERTER:
            register, serial = partial(estate.register_wh, meter), b"%d" % next(self.numbers)
            estate.devices[meter] = serve_inverter(register, watts, estate.office, serial)
        else:
            del estate.devices[meter]

        # A meter has no serial number by which the gateway could tell that it is new.
        flags = f"generation={meter}" if meter == INVERTER else f"import={meter} --new-key"
        add = f"wattle meter add {estate.device(meter)} --force --meter {flags}"
        estate.terminal(machine, add).finish()

        offer = estate.shell("cat /var/lib/wattle-meters/adopt.json", machine)
        estate.write(f"m{self.office}/adopt.json", [offer])
        registers = f"--last {meter}={last_wh}Wh --start {meter}={estate.register_wh(meter)}Wh"
        self.script(f"metering adopt adopt.json {registers} --ratio {meter}=1 --yes")

    def replace_machine(self) -> None:
        estate = self.estate
        building = self.chance.choice([2, 3])
        old = self.machines[building]
        node = estate.status(old)["node"]
        new = self.install_machine(building)
        estate.shell("ip link set eth0 down", old)
        estate.move(new, estate.hosts[old])

        self.script(until("the remedy", partial(self.remedy, f"node remove {node}")))
        until("the removal", lambda: not estate.status(self.office)["unreached"])
        for meter in METERS_IN[building]:
            add_device(estate, new, meter)
        self.join(building, "--gateway")
        estate.gateways[new] = METERS_IN[building]

    def replace_office(self) -> None:
        """The stick moves to a new computer, which restores the park or joins it again."""
        estate = self.estate
        old = self.office
        self.script("setup")
        new = self.install_machine(1)
        self.old_offices.append(old)
        estate.shell(f"mv m{old}/wattle-backup m{new}")

        summary = json.loads(self.script("--json setup --restore wattle-backup --yes --service"))
        assert (summary["restore"] is None) == self.has_three_voters, summary
        for _ in range(2 * (not self.has_three_voters)):
            self.join(int(self.remedy(r"node register --building \d").split()[-1]))

        add_device(estate, new, 1)
        estate.shell("systemctl enable --now wattle-gateway", new)
        self.script("metering adopt --take-over 1 --yes")
        estate.gateways[new] = METERS_IN[1]

    def bring_back_office(self) -> None:
        """A repaired computer is switched on, and somebody enters a payment there."""
        estate = self.estate
        old = self.old_offices.pop(self.chance.randrange(len(self.old_offices)))
        log = estate.home / f"m{old}/wattle-park.log"
        log.write_text("")
        estate.shell("systemctl start wattle-park; systemctl start wattle-gateway", old)
        until("its start or its stop", lambda: re.search("listening|stopped", log.read_text()))

        own = f"--timeout 3 --passphrase-file {estate.home}/pass --url {estate.url(old)}"
        estate.shell(f"! wattle {own} {DEPOSIT}", old)
        self.estate.power_off(old)

    def cut_power(self) -> None:
        """One building or all are off for hours or days, but not at the last month's end."""
        estate = self.estate
        buildings = self.chance.choice([[1], [2], [3], [1, 2, 3]])

        # The machines' clocks have just been stepped, and a gateway keeps no readings on a clock
        # that the park has never confirmed.
        deliver_until(estate, estate.now - estate.now % QUARTER_MS + QUARTER_MS)
        end_ms = estate.now + self.chance.choice([2, 30, 100]) * HOUR_MS
        if estate.now < END_MS:
            end_ms = min(end_ms, END_MS - HOUR_MS)
        print(f"  buildings {buildings}, {(end_ms - estate.now) // HOUR_MS} hours", flush=True)

        for building in buildings:
            self.estate.power_off(self.machines[building])
        self.pass_until(end_ms, is_recording=False)
        for building in buildings:
            self.boot(building)

    def begin_promotion(self) -> None:
        """The office is interrupted after the first of two promotions."""
        self.script(self.remedy(r"node promote \d+"))
        self.has_three_voters = True

    def rotate_treasurer_key(self) -> None:
        key = self.estate.home / f"m{self.office}/{DESK}/treasurer.pem"
        self.retire(key.read_text(), DEPOSIT)
        self.script(f"--key {key} key rotate")

    def end_tenant_key(self) -> None:
        """The mill's key is revoked. Its successor may last only a day, and is then renewed."""
        self.script(f"browser-key revoke {self.estate.query(MILL, 'key show')['key']}")
        if self.chance.random() < 0.5:
            self.renew_tenant_key("--days 1")
            self.pass_until(self.estate.now + 25 * HOUR_MS)
        self.renew_tenant_key()

    def renew_tenant_key(self, limit: str = "") -> None:
        self.retire((self.estate.home / f"m{MILL}/{DESK}/key.pem").read_text(), ORDER)
        link = self.estate.query(self.office, "invite mill")["url"]
        tenant = self.terminal(MILL, f"login {link}")
        code = tenant.shown(r"by phone: (\d{3} \d{3})")[1]
        self.script(f"invite mill --code '{code}' {limit}")
        tenant.finish()

    def retire_meter_key(self, machine: int, meter: int) -> None:
        key = self.estate.shell(f"find {GATEWAY} -name meter-{meter}.pem", machine).split()
        text = self.estate.shell(f"cat {min(key, key=len)}", machine)
        reading = f"--meter {meter} --register {{meter{meter}}}Wh"
        self.retire(text, f"metering read --automatic {reading} --yes")

    def retire(self, key: str, command: str) -> None:
        file = self.estate.home / f"m{REGULATOR}/retired-{next(self.numbers)}.pem"
        file.touch(0o600)
        file.write_text(key)
        self.retired_keys[file] = command

    # Remedies

    def findings(self, *levels: str) -> list[Any]:
        checks = json.loads(self.script("--json doctor", None))
        return [finding for check in checks for level in levels for finding in check[level]]

    def remedy(self, pattern: str) -> str:
        """The arguments of such a command among the remedies of `doctor`, if there is one."""
        remedies = [finding["mend"] for finding in self.findings("problems", "warnings")]
        found = re.search(f"wattle ({pattern})", "\n".join(remedies))
        return found[1] if found else ""

    def follow_remedies(self) -> None:
        """Runs what `doctor` prints, until it finds no problem and no step for the membership."""
        estate = self.estate
        until("a leader", lambda: estate.status(self.office).get("leader"))
        if estate.status(self.office).get("time_hold"):
            confirm = self.remedy("node confirm-time TIME")
            self.script(confirm.replace("TIME", self.local_time()))

        steps = "node promote .*|export .*" if self.has_three_voters else "export .*"
        findings = list[Any]()

        def is_healthy() -> bool:
            # A gateway withdraws a notice only with a later reading.
            self.pass_until(estate.now + QUARTER_MS)
            for command in filter(None, self.remedy(steps).split("; wattle ")):
                if command.startswith("export"):
                    estate.seal()
                self.script(command)
            findings[:] = self.findings("problems")
            voters = estate.status(self.office)["voters"]
            is_complete = len(voters) == (3 if self.has_three_voters else 1)
            return is_complete and not findings and not self.remedy(steps)

        try:
            until("a healthy park", is_healthy, 30)
        except TimeoutError as error:
            raise TimeoutError(f"{error}: {findings}") from None

    # Checks

    def check(self) -> None:
        self.check_one_ledger()
        self.check_retired_keys()
        self.check_pages_and_commands()

    def check_one_ledger(self) -> None:
        estate = self.estate
        reference = f"P{next(self.numbers)}"
        amount = f"--amount {reference[1:]} --reference {reference}"
        self.script(f"treasurer deposit --participant mill {amount} --yes")
        self.payments.append(reference)
        estate.seal()

        def roots() -> set[str]:
            return {estate.status(machine).get("root") for machine in self.machines.values()}

        until("one ledger", lambda: len(roots()) == 1)
        listed = self.script(f"--url {estate.url(self.machines[2])} --json billing payment list")
        assert sorted(re.findall(r'"(P\d+|OLD)"', listed)) == sorted(self.payments), listed

    def check_retired_keys(self) -> None:
        estate = self.estate
        values = {f"meter{meter}": str(estate.register_wh(meter)) for meter in METERS}
        values["tomorrow"] = self.local_time(DAY_MS)[:-2] + "00"
        for key, command in self.retired_keys.items():
            signer = f"--data-dir keys-{next(self.numbers)} --key {key} --url {estate.url(2)}"
            estate.script(REGULATOR, f"{signer} {command.format_map(values)}", None)
            assert re.search("error: .*(revoked|expired)", estate.messages), estate.messages

    def check_pages_and_commands(self) -> None:
        estate = self.estate
        month = [*self.billed_wh][-1] if self.billed_wh else "2026-08"
        url = estate.url(self.chance.choice([*self.machines.values()]))
        link = estate.query(self.office, f"--url {url} open --print --key {DESK}/treasurer.pem")
        reader = Reader(link["url"], month, START_MS // QUARTER_MS)
        for path in ["/", "/office", *reader.pages(), *reader.routes()]:
            reader.get(path, may_be_missing=not self.billed_wh)

        for line in OFFICE_READS:
            self.script(line)
        for line in TENANT_READS:
            estate.script(MILL, line)
        for log in estate.home.glob("m*/wattle*.log"):
            assert "panicked" not in log.read_text(), log.read_text()[-2_000:]

    # Months

    def approve(self, month: str) -> None:
        print(f"{self.local_time()} approve {month}", flush=True)
        self.estate.seal()
        # The park bills at the utility's prices, so that it cannot approve a month without them.
        bill = f"--month {month} --imported 20000kWh --purchases 15000 --reference {month}"
        self.script(f"treasurer bill record {bill} --price peak=1.10,flat=0.70,valley=0.45 --yes")
        self.script(f"billing approve --month {month} --yes --reason agreed")
        self.plan(self.estate.now + 74 * HOUR_MS, partial(self.audit, month))

    def audit(self, month: str) -> None:
        print(f"{self.local_time()} audit {month}", flush=True)
        self.estate.seal()
        until("the close", lambda: month in json.dumps(self.estate.query(self.office, "months")))
        self.compare_bills(month)
        self.verify(month)
        self.check()

    def compare_bills(self, month: str) -> None:
        """Where August's end was estimated, only the sum of both months is exact."""
        billed_wh = self.billed_wh[month] = dict.fromkeys([2, 3, 4], 0)
        for tenant, meters in (("warehouse", METERS_IN[2]), ("mill", METERS_IN[3])):
            line = f"bill --participant {tenant} --month {month}"
            bill = self.estate.query(self.office, line)["billing"]
            for row in bill["meters"]:
                billed_wh[row["meter"]] += row["energy"]
            generated_wh = billed_wh[INVERTER] * (INVERTER in meters)
            assert net_wh(bill) == billed_wh[meters[0]] - generated_wh, bill

        hours = (MONTHS[month][1] - MONTH_MS) // HOUR_MS
        for meter in billed_wh.keys() - (self.unread if month == "2026-08" else set()):
            total_wh = sum(billed[meter] for billed in self.billed_wh.values())
            assert total_wh == METERS[meter][0] * hours, (meter, self.billed_wh)

    def verify(self, month: str) -> None:
        """The regulator follows each printed remedy, and accepts every restore."""
        estate = self.estate
        estate.seal()
        estate.script(REGULATOR, f"export --url {estate.url(2)} --out {month}")

        commands = [f"verify {month} --policy {self.policy}"]
        for _ in range(5):
            command = commands.pop(0)
            verdict = estate.script(REGULATOR, command, None)
            if "Ledger intact: yes" in verdict:
                self.policy = shlex.split(command)[3]
                return
            if "error:" in estate.messages:
                commands = re.findall(r"^ +wattle (.*)", estate.messages.split("error:")[1], re.M)
        raise AssertionError(estate.messages)
