"""Causes each fault, sees it on every display, follows its printed remedy and sees it clear."""

import http.server
import json
import re
import threading
from collections.abc import Callable
from typing import Any

from campus import Browser, Campus
from driver import until


class Chat(http.server.BaseHTTPRequestHandler):
    messages = ""

    def do_POST(self) -> None:
        Chat.messages += self.rfile.read(int(self.headers["content-length"])).decode()
        self.send_response_only(204)
        self.end_headers()


def add_chat(campus: Campus) -> None:
    server = http.server.HTTPServer((campus.office, 8000), Chat)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    hook = ["[[webhook]]", "name = 'chat'", "format = 'json'", "tenants = 'all'"]
    hook += [f"url = 'http://{campus.office}:8000'", "allow_http = true", f"secret = '{'a' * 44}'"]
    campus.write("m1/data/hooks", hook)
    campus.shell("""chmod 600 data/hooks; sed -i '1i webhooks = "hooks"' data/node.toml""", 1)
    campus.shell("systemctl restart wattled", 1)
    until("the node", lambda: campus.status(1).get("leader"))


def findings(campus: Campus, text: str, levels: str = "problems warnings") -> list[Any]:
    checks = campus.run("doctor", code=None)
    every = (it for check in checks for level in levels.split() for it in check[level])
    return [it for it in every if text in it["what"]]


def listed(campus: Campus, machine: int = 1) -> set[str]:
    faults = json.loads(Browser(campus, machine).get("/v1/faults"))["faults"]
    assert all(set(it) <= {"code", "node"} for it in faults), f"public details: {faults}"
    return {it["code"] for it in faults}


def expect(campus: Campus, code: str, text: str, repair: Callable[[str], object]) -> None:
    """The displays are those of node 1, so they also show that faults travel between nodes."""
    browser = Browser(campus, 1)
    browser.sign_in(campus.home / "desk/treasurer.pem")

    def displays() -> list[object]:
        return [
            re.search(rf'wattle_faults{{code="{code}".*}} [1-9]', browser.get("/metrics")),
            f'data-fault="{code}"' in browser.get("/office"),
            findings(campus, text),
        ]

    until(code, lambda: code in listed(campus) and all(displays()))
    if code in ("backup_failed", "backup_stopped", "node_unreachable"):
        assert findings(campus, text, "problems"), f"doctor passes despite {code}"
    # A chat hears of missing precautions only after the first hour.
    if code not in ("recovery_key_missing", "backup_on_own_disk", "backup_missing", "key_expiring"):
        until(f"{code} in the chat", lambda: code in Chat.messages)
    repair(findings(campus, text)[0]["mend"])
    until(f"{code} to clear", lambda: code not in listed(campus) and not any(displays()))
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
    campus.shell("mv share/tile lost-tiles")
    until("lost files to be copied again", lambda: (campus.home / "share/tile").exists())
    until("healthy backups", lambda: not listed(campus))


def drill(campus: Campus) -> None:
    def at_office(remedy: str) -> None:
        command = remedy.split("wattle ")[-1]
        campus.run(command.replace("FILE", "recovery.pem --no-passphrase"))

    def resize(size: str) -> None:
        campus.shell(f"mount --options-mode ignore -o remount,size={size} m3")

    def renew_browser(remedy: str) -> None:
        assert "invite --office" in remedy, remedy
        Browser(campus, 1).enroll("--office")

    add_chat(campus)
    expect(campus, "recovery_key_missing", "recovery key", at_office)
    backups(campus)
    resize("900m")
    campus.run("node certificate --all --days 10")
    Browser(campus, 1).enroll("--office", "--days 5")
    expect(campus, "disk_low", "disk", lambda _: resize("4g"))
    expect(campus, "certificate_expiring", "certificate", at_office)
    expect(campus, "key_expiring", "access of an office browser", renew_browser)
    campus.move(2, "10.0.0.12")
    expect(campus, "address_changed", "new address", at_office)
    campus.shell("systemctl stop wattled", 3)
    expect(campus, "node_unreachable", "node 3", at_office)
    assert len(campus.run("node status")) == 2, "the removed node is still listed"
    assert not findings(campus, "10.0.0.3")
