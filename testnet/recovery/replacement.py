"""The cases of `desktop` in which the office's computer is replaced beside other buildings."""

import json
import re
import shutil
import signal
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request

from campus import DATA, Browser
from computer import RESTORE, Desktop, open_window
from driver import until
from signing import openssl, signed_headers


def grow(desktop: Desktop, *machines: int, votes: bool = False) -> None:
    for machine in machines:
        desktop.add_machine(machine)
        desktop.write(f"m{machine}/clock.toml", [])
        desktop.join(machine, votes)


def lose_office(desktop: Desktop) -> None:
    """Without the outbox, only a ledger can bring a payment back."""
    desktop.power_off()
    shutil.rmtree(desktop.desk)
    desktop.shell("rm -rf usb/wattle/office-*/outbox")


def await_copy(desktop: Desktop, machine: int) -> None:
    size = desktop.status(1)["tree_size"]
    until("the copy", lambda: desktop.status(machine).get("tree_size", 0) >= size)


def findings(desktop: Desktop, level: str, line: str = "doctor") -> str:
    checks = desktop.run(line, code=None)
    return json.dumps([finding for check in checks for finding in check[level]])


def network_key_status(desktop: Desktop) -> int:
    """The HTTP status with which building 2 answers the registrar's request for that key."""
    key, path = desktop.home / "registrar.pem", "/v1/trust/network-key"
    passphrase = f"file:{desktop.home}/pass"
    openssl("pkey", "-in", desktop.desk / key.name, "-passin", passphrase, "-out", key)

    browser = Browser(desktop, 2)
    headers = signed_headers(key, desktop.status(2), f"GET {path}")
    try:
        with browser.opener.open(Request(browser.url + path, None, headers)) as response:
            return int(response.status)
    except HTTPError as error:
        return error.code


def returned(desktop: Desktop) -> None:
    """The repaired computer is switched on without the stick, before and after a building joins."""
    desktop.found_park()
    grow(desktop, 2)
    desktop.pay("P1")
    assert network_key_status(desktop) == 200 and "network key sent" in desktop.node_log(2)
    desktop.run("setup --stop")
    until("the refusal of the network key", lambda: network_key_status(desktop) == 503)

    def outage() -> str:
        return findings(desktop, "problems", f"--url {desktop.url(2)} doctor")

    until("the learner's fault", lambda: "nothing can be recorded" in outage())
    assert "setup --restore" in outage() and "node remove" not in outage(), outage()

    # The new computer has the office's place in this test, and another port.
    desktop.shell("mv desk old; mv usb stick")
    desktop.run("setup --restore stick/wattle --yes --api-port 8081 --p2p-port 9081")
    assert "node 2 still runs" in findings(desktop, "warnings")

    # Until a building joins again, nobody can tell the old computer.
    desktop.run("setup", "old")
    desktop.admit(f"node register --listen {desktop.office}:8079", [2])
    assert "still runs" not in findings(desktop, "warnings")
    until("the old node to stop", lambda: not desktop.is_running("old"))

    # A start learns it before the API opens.
    (desktop.home / "old/node/stopped-replaced").unlink()
    for _ in range(2):
        desktop.refuses("setup", "restored on another computer", "old")
        assert "listening" not in (desktop.home / "old/node/wattled.log").read_text()
    desktop.execute("wattled run --config old/node/node.toml".split(), 4)
    desktop.pay("P2")
    assert desktop.payments() == ["P1", "P2"]


def rejoined(desktop: Desktop) -> None:
    """Only building 2 has a payment, because the park was restored from an older stick."""
    desktop.found_park()
    desktop.pay("P1")
    desktop.run("setup")
    desktop.shell("cp -a usb older")
    grow(desktop, 2)
    desktop.pay("P2")
    await_copy(desktop, 2)
    lose_office(desktop)
    desktop.shell("rm -r usb; mv older usb")
    desktop.run(RESTORE)

    desktop.admit(f"node register --listen {desktop.office}:8079", [2])
    for terminal in ("office", "join2"):
        assert "P2" in desktop.log(terminal) and "P1" not in desktop.log(terminal)
    assert "P2" in findings(desktop, "problems")
    desktop.pay("P2")
    assert "P2" not in findings(desktop, "problems") and desktop.payments() == ["P1", "P2"]


def rehearse(desktop: Desktop, name: str, source: str = "../usb/wattle") -> Any:
    """Restores a copy of the stick on building 2's machine. Returns what that node then serves."""
    desktop.run("setup")
    desktop.shell("systemctl stop wattled; ip link set eth0 down", 2)
    desktop.shell(f"cp -a {source} {name}-stick", 2)
    restore = f"--restore {name}-stick --yes --without-missing --host-name {desktop.hosts[2]}"
    desktop.shell(f"wattle --data-dir {name} setup {restore}", 2)
    desktop.shell("ip link set eth0 up", 2)
    until("the rehearsal", lambda: desktop.status(2))
    return json.loads(Browser(desktop, 2).get("/v1/restores"))


def restart(desktop: Desktop, code: int = 0) -> None:
    desktop.run("setup --stop")
    desktop.run("setup", code=code)


def restart_beside(desktop: Desktop, plans: list[str], code: int = 0) -> None:
    """Starts the office's node while building 2's machine claims that its ledger has the plans."""
    desktop.shell("mkdir -p v1", 2)
    desktop.write("m2/v1/restores", [json.dumps({"node": 99, "plans": plans})])
    files = f"-cert {DATA}/node-*.crt -cert_chain {DATA}/node-*.crt -key {DATA}/keys/api.pem"
    server = f"sh -c 'exec openssl s_server -WWW -accept 8080 {files}'"
    desktop.run("setup --stop")
    desktop.open_terminal("member", f"{desktop.inside(2)} {server}")
    desktop.shown("member", "ACCEPT")

    desktop.run("setup", code=code)
    desktop.shown("member", "FILE:v1/restores")


def undisturbed(desktop: Desktop) -> None:
    """No rehearsed, forged, revoked or abandoned restore stops the park, nor does silence."""
    desktop.found_park()
    grow(desktop, 2)

    # The second rehearsal continues the first, so its node is no voter of the first plan.
    rehearse(desktop, "first")
    restart(desktop)
    desktop.shell("wattle --data-dir first setup --stop", 2)
    plan, _ = rehearse(desktop, "second", "first-stick")["plans"]
    restart(desktop)
    desktop.shell("wattle --data-dir second setup --stop", 2)

    forged = plan[:-20] + ("1" if plan[-20] == "0" else "0") + plan[-19:]
    restart_beside(desktop, [forged, "00"])
    desktop.running["member"].send_signal(signal.SIGSTOP)
    restart(desktop)
    desktop.pay("P1")

    # A dishonest member who has the rehearsal's plan can force one stop.
    restart_beside(desktop, [plan], 1)
    desktop.shell(re.findall("wattled reinstate .*", desktop.messages)[0])
    restart_beside(desktop, [plan])
    desktop.kill("member")

    (revoked,) = rehearse(desktop, "third")["plans"]
    desktop.shell("wattle --data-dir third setup --stop", 2)
    desktop.run("--key desk/treasurer.pem key rotate")
    restart_beside(desktop, [revoked])
    desktop.kill("member")

    (abandoned,) = rehearse(desktop, "fourth")["plans"]
    desktop.shell("wattle --data-dir fourth setup --stop", 2)
    desktop.run("setup --stop")
    shutil.rmtree(desktop.desk)
    desktop.run(f"{RESTORE} --without-missing")
    desktop.admit(f"node register --listen {desktop.office}:8079", [2])
    desktop.shell("systemctl stop wattled", 2)
    restart_beside(desktop, [abandoned])
    desktop.pay("P2")
    assert desktop.payments() == ["P1", "P2"]


def outgrown(desktop: Desktop) -> None:
    """The stick is older than the other buildings, which vote. Each loss then finds them again."""
    desktop.found_park()
    desktop.run("setup")
    desktop.shell("cp -a usb home")
    grow(desktop, 2, 3, votes=True)
    desktop.pay("P1")
    desktop.export("grown")
    lose_office(desktop)
    desktop.shell("rm -r usb; mv home usb")

    desktop.refuses(f"--url https://10.0.0.8:8080 {RESTORE}", "no node of this park", code=2)
    screen = open_window(desktop, f"{RESTORE} --background")
    screen.answer("another building has a node", desktop.hosts[2])
    screen.answer("still running.*Passphrase for", "a long sentence")
    screen.answer("recovery key", "")
    assert "two voters" in screen.finish() and desktop.payments() == ["P1"]

    desktop.run("setup")
    lose_second_voter(desktop)
    lose_office(desktop)
    assert desktop.run(RESTORE)["restore"] is None and "node demote 3" in desktop.messages
    assert follow_steps(desktop) == ["node demote", "log next-policy"]
    assert desktop.status(2)["voters"] == [2]


def lose_second_voter(desktop: Desktop) -> None:
    """The office's learner still reaches the former leader, which has no majority any more."""
    follower = 2 if desktop.status(2)["leader"] == 3 else 3
    desktop.shell("systemctl stop wattled", follower)
    until("the office's fault", lambda: "setup --restore" in findings(desktop, "problems"))
    assert "node remove" not in findings(desktop, "problems")

    desktop.shell("systemctl start wattled", follower)
    until("a leader", lambda: "nothing can be recorded" not in findings(desktop, "problems"))


def follow_steps(desktop: Desktop) -> list[str]:
    """Runs the commands of `doctor` for the membership, and returns the last of each step."""
    followed = list[str]()
    pattern = r'run: (wattle (?:node [a-z]+mote|export) [^"]*)'
    while step := re.search(pattern, findings(desktop, "warnings")):
        assert len(followed) < 5, followed
        for command in step[1].split("; "):
            desktop.sleep(60)
            desktop.wattle(command.removeprefix("wattle "), "desk", [], 0)
        followed.append(" ".join(command.split()[1:3]))
    return followed


def rerouted(desktop: Desktop) -> None:
    """A learner has a payment that the stick lacks, and an address that its certificate lacks."""
    desktop.found_park()
    grow(desktop, 2)
    desktop.run("setup")
    desktop.shell("mv usb unplugged")
    desktop.pay("P1")
    await_copy(desktop, 2)
    lose_office(desktop)
    desktop.shell("mv unplugged usb")
    desktop.move(2, "10.0.0.20")

    restore = f"--url {desktop.url(2)} {RESTORE}"
    desktop.run(desktop.refuses(restore, "certificate is not valid there", code=2))
    desktop.run(restore)
    assert desktop.payments() == ["P1"]


CASES = (rejoined, returned, undisturbed, outgrown, rerouted)
