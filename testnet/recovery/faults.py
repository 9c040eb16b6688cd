"""Causes each fault, sees it on every display, follows its printed remedy and sees it clear."""

import http.server
import json
import re
import threading
import time
import urllib.error
from collections.abc import Callable
from typing import Any

from campus import Browser, Campus
from cluster import Park
from driver import until

# Only the office gets the details of these faults.
PRIVATE = ("backup_", "address_changed", "key_expiring", "webhook_failing")
# A chat hears of these only after the first hour.
PRECAUTIONS = ("recovery_key_missing", "backup_on_own_disk", "backup_missing", "key_expiring")


class Chat(http.server.BaseHTTPRequestHandler):
    messages = ""
    status = 204

    def do_POST(self) -> None:
        Chat.messages += self.rfile.read(int(self.headers["content-length"])).decode()
        self.send_response_only(Chat.status)
        self.end_headers()


def start_chat(host: str) -> list[str]:
    """Returns the lines of a webhook that posts to it."""
    server = http.server.HTTPServer((host, 0), Chat)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://{host}:{server.server_port}"
    hook = ["[[webhook]]", "name = 'chat'", "format = 'json'", "tenants = 'all'"]
    return [*hook, f"url = '{url}'", "allow_http = true", f"secret = '{'a' * 44}'"]


def add_chat(campus: Campus) -> None:
    campus.write("m1/data/hooks", start_chat(campus.office))
    campus.shell("""chmod 600 data/hooks; sed -i '1i webhooks = "hooks"' data/node.toml""", 1)
    campus.shell("systemctl restart wattled", 1)
    until("the node", lambda: campus.status(1).get("leader"))


def findings(campus: Park, text: str, levels: str = "problems warnings") -> list[Any]:
    checks = campus.run("doctor", code=None)
    every = (it for check in checks for level in levels.split() for it in check[level])
    return [it for it in every if text in it["what"]]


def listed(campus: Park, machine: int | None = None) -> set[str]:
    faults = json.loads(Browser(campus, machine or campus.members[0]).get("/v1/faults"))["faults"]
    private = (it for it in faults if it["code"].startswith(PRIVATE))
    assert all(set(it) <= {"code", "node"} for it in private), f"public details: {faults}"
    return {it["code"] for it in faults}


def expect(campus: Park, code: str, text: str, repair: Callable[[str], object]) -> None:
    """The displays are the first member's, so they also show that faults travel between nodes."""
    browser = Browser(campus, campus.members[0])
    browser.sign_in(campus.home / "desk/treasurer.pem")

    def checklist() -> str:
        try:
            return browser.get("/office")
        except urllib.error.HTTPError as error:
            # A damaged history can stop the checklist, and its error page then lists the faults.
            assert code == "history_damaged", error
            return error.read().decode()

    def displays() -> list[object]:
        return [
            re.search(rf'wattle_faults{{code="{code}".*}} [1-9]', browser.get("/metrics")),
            f'data-fault="{code}"' in checklist(),
            findings(campus, text),
        ]

    def is_open_in_log() -> bool:
        since_start = campus.node_log(campus.members[0]).rpartition("recovered park=")[2]
        lines = re.findall(rf"fault (\w+) code={code}\b( node=\d+)?", since_start)
        return "detected" in {node: state for state, node in lines}.values()

    until(code, lambda: code in listed(campus) and all(displays()))
    if code in ("backup_failed", "backup_stopped", "node_unreachable"):
        assert findings(campus, text, "problems"), f"doctor passes despite {code}"
    # A meter has its own kind of alert, and a failing webhook cannot report itself.
    if code not in (*PRECAUTIONS, "meters_silent", "meter_failed", "webhook_failing"):
        until(f"{code} in the chat", lambda: code in Chat.messages)
    until(f"{code} in the log", is_open_in_log)
    repair(findings(campus, text)[0]["mend"])
    # A remedy may restart or replace the node, which ends the session.
    browser = Browser(campus, campus.members[0])
    browser.sign_in(campus.home / "desk/treasurer.pem")
    until(f"{code} to clear", lambda: code not in listed(campus) and not any(displays()))
    until(f"{code} to clear in the log", lambda: not is_open_in_log())
    print(f"ok: {code}", flush=True)


def backups(campus: Campus) -> None:
    def on(machine: int) -> Callable[[str], object]:
        return lambda remedy: campus.shell(remedy.split("sudo ")[1], machine)

    def use_share(remedy: str) -> None:
        for machine in campus.members:
            campus.shell("mount --bind ../share mnt", machine)
            campus.write(f"m{machine}/wattled.env", ["WATTLE_BACKUP_DIR=$HOME/mnt"])
            on(machine)(remedy)

    def stop(machine: int) -> None:
        age = "touch -d '11 minutes ago' data/backed-up data/backup-reports/*"
        campus.shell(f"systemctl stop wattle-backup; sleep 0.5; {age}", machine)

    def mount_again(remedy: str) -> None:
        assert remedy.startswith("mount") and not campus.shell("ls mnt", 2)
        campus.shell("mount --bind ../share mnt", 2)

    expect(campus, "backup_on_own_disk", "own disk", use_share)
    until("a backup of each node", lambda: len([*campus.home.glob("share/**/checkpoint")]) == 3)
    until("healthy backups", lambda: not listed(campus))
    for machine in campus.members:
        stop(machine)
    expect(campus, "backup_missing", "no current backup", on(1))
    campus.shell("systemctl restart wattle-backup", 2)
    expect(campus, "backup_stopped", "node 3 has stopped", on(3))
    campus.shell("umount --lazy mnt", 2)
    expect(campus, "backup_failed", "m2/mnt", mount_again)
    campus.shell("mv share/*-node-1/tile lost-tiles")
    until("lost files to be copied again", lambda: [*campus.home.glob("share/*-node-1/tile")])
    until("healthy backups", lambda: not listed(campus))


def drill(campus: Campus) -> None:
    def at_office(remedy: str) -> None:
        command = remedy.split("wattle ")[-1].partition("`")[0]
        campus.run(command.replace("FILE", "recovery.pem --no-passphrase"))

    def resize(size: str) -> None:
        campus.shell(f"mount --options-mode ignore -o remount,size={size} m3")

    def block(action: str) -> None:
        campus.shell(f"ip route {action} blackhole {campus.hosts[3]}", 2)

    def renew_browser(remedy: str) -> None:
        assert "invite --office" in remedy, remedy
        Browser(campus, 1).enroll("--office")

    add_chat(campus)
    expect(campus, "recovery_key_missing", "recovery key", at_office)
    backups(campus)
    resize("900m")
    campus.run("node certificate --all --days 300")
    Browser(campus, 1).enroll("--office", "--days 5")
    for machine in campus.members:
        days = (campus.status(machine)["certificate_ends_ms"] / 1000 - time.time()) / 86_400
        assert days > 800, f"the invitation left machine {machine} a certificate of {days} days"
    campus.run("node certificate --all --days 10")
    expect(campus, "disk_low", "disk", lambda _: resize("4g"))
    expect(campus, "certificate_expiring", "certificate", at_office)
    expect(campus, "key_expiring", "access of an office browser", renew_browser)
    block("add")
    expect(campus, "link_down", "nodes 2 and 3", lambda _: block("delete"))
    campus.move(2, "10.0.0.12")
    expect(campus, "address_changed", "new address", at_office)
    campus.shell("systemctl stop wattled", 3)
    until("one line", lambda: campus.wattle("doctor", "desk", [], None).count("PROBLEM") == 1)
    expect(campus, "node_unreachable", "node 3", at_office)
    assert len(campus.run("node status")) == 2, "the removed node is still listed"
    assert not findings(campus, "10.0.0.3")
