"""The commands of the guide "Grow to a node in each building", as a user answers them.

The user presses Enter at every question that agrees by default. A question that does not is never
answered, so that it fails the scenario.
"""

import re
import time
from collections.abc import Callable
from functools import partial

from driver import until
from estate import (
    GUIDE,
    METERS,
    MILL,
    MONTH_MS,
    OFFICE,
    PHRASE,
    WAREHOUSE,
    Estate,
    await_voters,
)
from terminal import Terminal

# Each answer is a text, or a function of what its question's pattern has found.
Replies = dict[str, str | Callable[[re.Match[str]], str]]

PASSPHRASES = r"(?:Passphrase for \S+|New passphrase|Confirm passphrase):"
JOIN = r"(sudo wattle \S+ \S+ node join (\S+) --building (\d)(?: --meter (?:'[^']+'|\S+))+)"


class Dialog:
    """A command in a terminal. An impatient user interrupts and repeats it once at each step."""

    def __init__(
        self, estate: Estate, start: Callable[[], Terminal], replies: Replies | None = None
    ) -> None:
        self.start = start
        self.is_impatient = estate.is_impatient
        self.replies: Replies = {PASSPHRASES: PHRASE, r"[^.?:]*\? \[Y/n\]": "", **(replies or {})}
        self.interrupted = {PASSPHRASES}
        self.screen = start()

    def repeat_once(self, step: str) -> bool:
        if not self.is_impatient or step in self.interrupted:
            return False
        self.interrupted.add(step)
        self.screen.interrupt()
        self.screen = self.start()
        return True

    def reply(self) -> None:
        text = self.screen.text(self.screen.seen)
        for pattern, reply in self.replies.items():
            if found := re.search(f"{pattern}$", text):
                if not self.repeat_once(pattern if pattern == PASSPHRASES else found[0].strip()):
                    self.screen.answer("", reply if isinstance(reply, str) else reply(found))
                return

    def shown(self, pattern: str) -> re.Match[str]:
        """Answers questions until the pattern appears."""

        def search() -> re.Match[str] | None:
            is_open = self.screen.read()
            found = re.search(pattern, self.screen.text(self.screen.seen))
            assert found or is_open, f"no {pattern!r} in:\n{self.screen.text()}"
            if not found:
                self.reply()
            return found

        try:
            found: re.Match[str] = until(pattern, search)
        except TimeoutError as error:
            raise TimeoutError(f"{error} in:\n{self.screen.text()}") from None
        return self.shown(pattern) if self.repeat_once(pattern) else found

    def finish(self) -> str:
        def has_ended() -> bool:
            is_open = self.screen.read()
            if is_open:
                self.reply()
            return not is_open

        try:
            until("the last question", has_ended)
        except TimeoutError as error:
            raise TimeoutError(f"{error} in:\n{self.screen.text()}") from None
        return self.screen.finish()


def set_up(estate: Estate, province: str, reading_day: int) -> None:
    """The office's node has another peer port than the usual one."""
    estate.add_computer(OFFICE, has_packages=True, is_office=True)
    estate.members = [OFFICE]
    prices = {"peak": "1.10", "flat": "0.4517+0.2483", "valley": "0.45"}
    replies: Replies = {
        "park's name:": "Harbor",
        r"province\b[^.]*[:?]": province,
        r"\(2\)\?": "2",
        r"meters read \(Enter for its end\)\?": str(reading_day),
        "a safer directory or n:": "",
        "or press Enter for none:": "",
        r"bill's hours[^.]*:": "valley 0:00-8:00, peak 16:00-22:00",
        r"Price in the (\w+)[^.]*:": lambda found: prices.get(found[1], ""),
        "code that it shows:": "",
    }
    port = ("--service", "--service --p2p-port 9081")
    office = Dialog(estate, partial(estate.type, OFFICE, "wattle setup", port), replies)
    office.shown("Keep this window open")
    office.screen.interrupt()


def sheet_register(meter: int, date: str) -> str:
    """What the reading sheet of a day has, in kWh."""
    read_ms = (time.mktime(time.strptime(date, "%Y-%m-%d")) - time.timezone - 8 * 3_600) * 1_000
    watts, opening_kwh = METERS[meter]
    return f"{opening_kwh + watts * (read_ms - MONTH_MS) / 3.6e9:.1f}"


def device_replies(estate: Estate) -> Replies:
    """A proposed address is accepted."""
    return {
        r"Address for \w+=(\d), such as [^(]*\(n to skip\):": lambda it: estate.device(int(it[1])),
        r"Address for \w+=\d \(Enter for [^)]*\):": "",
    }


def join(estate: Estate, office: Dialog, machine: int, start: Callable[[str], Terminal]) -> str:
    """Runs the command that the office prints, and returns it."""
    line = office.shown(JOIN)[1]
    dialog = Dialog(estate, partial(start, line), device_replies(estate))
    fingerprint = dialog.shown(r"fingerprint: (\S+) ")[1]
    office.shown("Type the fingerprint")
    estate.copied += [line, fingerprint]

    office.screen.answer("", fingerprint)
    dialog.finish()
    assert estate.status(machine), dialog.screen.text()
    return line


def connect(estate: Estate) -> None:
    """One import lists the tenants, and goes on until three machines read their meters."""
    estate.write(f"m{OFFICE}/tenants.csv", GUIDE.split("```csv\n")[1].split("\n```")[:1])
    replies: Replies = {
        **device_replies(estate),
        r"#(\d)[^#]* register on (\S+), in kWh as displayed:": (
            lambda found: sheet_register(int(found[1]), found[2])
        ),
        r"transformer ratio, such as[^.]*:": "1",
    }
    office = Dialog(estate, partial(estate.type, OFFICE, "wattle registrar import"), replies)

    for building in (2, 3):
        estate.add_computer(building, has_packages=True)
        office.interrupted -= {JOIN}
        line = join(estate, office, building, partial(estate.paste, building))
        assert f"--building {building}" in line, line

    office.shown("shall they vote")
    office.screen.answer("", "")
    await_voters(estate, [1, 2, 3])
    office.finish()


def invite_tenants(estate: Estate) -> None:
    tenants = {"warehouse": WAREHOUSE, "mill": MILL}
    office = Dialog(estate, partial(estate.type, OFFICE, "wattle invite"))
    office.shown(r"\[warehouse\] Code shown")
    links = re.findall(r"(https:\S+) For one device", office.screen.text())

    for (name, machine), link in zip(tenants.items(), links, strict=True):
        estate.add_computer(machine)
        tenant = Dialog(estate, partial(estate.type, machine, "wattle login", ("LINK", link)))
        code = tenant.shown(r"by phone: (\d{3} \d{3})")[1]
        estate.copied += [link, code]
        office.screen.answer(rf"\[{name}\] Code shown", code)
        assert f"joined as {name}" in tenant.finish()
    office.finish()


def join_again(estate: Estate, building: int, machine: int, replies: Replies) -> str:
    """The two commands that replace a meter or a machine. Returns the office's screen."""
    own = ("--building 2", f"--building {building}")
    office = Dialog(estate, partial(estate.check, OFFICE, "wattle node register", own), replies)
    line = office.shown(JOIN)[1]
    dialog = Dialog(estate, partial(estate.terminal, machine, line), replies)
    dialog.replies |= device_replies(estate)
    office.screen.answer("Type the fingerprint", dialog.shown(r"fingerprint: (\S+) ")[1])
    dialog.finish()
    return office.finish()
