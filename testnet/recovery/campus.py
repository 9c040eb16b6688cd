"""An office and its machines on one switch. Each machine has its own network, disk and services."""

import json
import os
import re
import shlex
import shutil
import ssl
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import Any

from cluster import HERE, START_MS, Park, parsed
from driver import DEADLINE_S, PROGRAMS, until
from signing import openssl, public_key, signature, signed_headers

DATA = "/var/lib/wattle"
DAY = 24 * 60


def isolate() -> None:
    """Runs this script again in new namespaces, whose processes all end with it."""
    if os.getpid() == 1:
        return
    unshare = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    unshare += ["--map-root-user"] if os.getuid() else []
    missing = [it for it in ("ip", "openssl", "unshare") if not shutil.which(it)]
    if missing or "/var/lib/" in f"{HERE}{PROGRAMS}" or subprocess.call([*unshare, "true"]):
        print("skipped: machines: needs ip, openssl, namespaces and a checkout outside /var/lib")
        sys.exit(77)
    os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv])


class Campus(Park):
    """Its clock starts two hours before 31 July 2026."""

    def __init__(self, home: Path) -> None:
        super().__init__(home)
        self.environment["PATH"] = f"{HERE}:{PROGRAMS}:{os.environ['PATH']}"
        self.now = START_MS
        self.advance(30 * DAY - 12 * 60)
        self.hosts: dict[int, str] = {}
        self.office = "10.0.0.9"
        self.shell(f"mount -t tmpfs none /run; mount -t tmpfs none /var/lib; mkdir {DATA} share")
        self.shell("mkdir -p /run/systemd/system; ip link set lo up")
        # A bridge without a hardware address of its own changes it when a machine is added.
        self.shell("ip link add switch up address 02:00:00:00:00:09 type bridge")
        self.shell("ip address add 10.0.0.9/24 dev switch")

    def shell(self, line: str, machine: int | None = None) -> str:
        prefix = shlex.split(self.inside(machine)) if machine else []
        return self.execute([*prefix, "bash", "-ec", line], 0)

    def inside(self, machine: int) -> str:
        home, holder = shlex.quote(str(self.home / f"m{machine}")), self.running[machine].pid
        return f"nsenter --target {holder} --net --mount env --chdir {home} HOME={home}"

    def add_machine(self, machine: int) -> None:
        self.shell(f"mkdir m{machine}; mount -t tmpfs -o size=4g none m{machine}")
        self.write(f"m{machine}/clock.toml", ["", "[raft]", "election_ticks = 30", self.clock()])
        self.spawn(machine, "/usr/bin/env", "unshare --net --mount sh -c 'echo up; exec cat'")
        until("the namespaces", lambda: self.log(machine))
        peer = f"peer name eth0 netns {self.running[machine].pid}"
        self.shell(f"ip link add port{machine} up master switch type veth {peer}")
        self.shell(f"mkdir -m 700 data mnt; mount --bind data {DATA}", machine)
        self.shell("ip link set lo up; ip link set eth0 up", machine)
        self.move(machine, f"{self.office[:-1]}{machine}")

    def move(self, machine: int, host: str) -> None:
        self.hosts[machine] = host
        self.shell(f"ip address flush dev eth0; ip address add {host}/24 dev eth0", machine)
        self.shell(f"ip route add default via {self.office}", machine)

    def run(
        self, line: str, who: str = "desk", code: int | None = 0, at: tuple[int, ...] = ()
    ) -> Any:
        """Uses only the addresses that this computer has learned."""
        return parsed(self.wattle(f"--json {line}", who, [], code))

    def url(self, node: int) -> str:
        return f"https://{self.hosts[node]}:8080"

    def node_log(self, node: int) -> str:
        return self.log(f"m{node}/wattled")

    def status(self, node: int) -> Any:
        try:
            return json.loads(Browser(self, node).get("/v1/status"))
        except OSError:
            return {}

    def open_terminal(self, name: str, line: str) -> None:
        """Interrupts the terminal's command, if it has one, and types this one."""
        if name in self.running:
            self.kill(name)
        self.write(f"{name}.log", [])
        self.spawn(name, "/usr/bin/env", line)

    def shown(self, terminal: str, pattern: str, count: int = 1) -> list[str]:
        def matches() -> list[str]:
            has_ended = self.running[terminal].poll() is not None
            found = re.findall(pattern, self.log(terminal))
            assert len(found) >= count or not has_ended, self.log(terminal)
            return found if len(found) >= count else []

        return list(until(f"{pattern} on {terminal}", matches))

    def type_in(self, terminal: str, line: str) -> None:
        keyboard = self.running[terminal].stdin
        assert keyboard
        keyboard.write(f"{line}\n".encode())
        keyboard.flush()

    def exit_code(self, terminal: str) -> int:
        return self.running[terminal].wait(self.timeout_s)

    def join(self, machine: int, votes: bool = True) -> None:
        """Adds a machine to a park whose office has node 1."""
        self.admit(f"node register --listen {self.office}:8079", [machine])
        if votes:
            self.run(f"node promote {machine}")
            until("the promotion", lambda: machine in self.status(1)["voters"])

    def admit(self, command: str, machines: list[int]) -> None:
        """Runs a command that prints tokens at the office, and joins each machine with one."""
        self.open_terminal("office", f"wattle --data-dir desk {command}")
        tokens = self.shown("office", r"node join (\S+)\n", len(machines))
        for machine, token in zip(machines, tokens, strict=True):
            # The passphrase is the office's, and no node's.
            line = f"env -u WATTLE_PASSPHRASE_FILE wattle --data-dir {DATA} node join {token} --yes"
            self.open_terminal(f"join{machine}", f"{self.inside(machine)} {line}")
            self.type_in("office", self.shown(f"join{machine}", r"fingerprint: (\S+)\n")[0])

        for name in ("office", *(f"join{machine}" for machine in machines)):
            assert self.exit_code(name) == 0, self.log(name)


class Browser:
    """A browser that has accepted the certificate of one machine."""

    def __init__(self, campus: Park, machine: int) -> None:
        self.campus, self.url = campus, campus.url(machine)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=context),
            urllib.request.HTTPCookieProcessor(),
        )

    def get(self, path: str, body: bytes | None = None, **headers: str) -> str:
        request = urllib.request.Request(self.url + path, body, headers)
        with self.opener.open(request, timeout=DEADLINE_S) as response:
            return str(response.read().decode())

    def sign_in(self, key: Path) -> None:
        headers = signed_headers(key, json.loads(self.get("/v1/status")), "POST /v1/sessions")
        self.get("/open?ticket=" + json.loads(self.get("/v1/sessions", b"", **headers))["ticket"])

    def enroll(self, holder: str, limits: str = "") -> Path:
        """Accepts an invitation with a new key, which the office confirms."""
        invite = f"--url {self.url} invite {holder}"
        invitation = self.campus.run(invite)["id"]
        key = self.campus.home / f"{invitation}.pem"
        openssl("genpkey", "-algorithm", "ed25519", "-out", key)
        message = re.findall('data-message="([^"]+)', self.get(f"/join/{invitation}"))[0]
        proof = signature(key, bytes.fromhex(message.replace("{key}", public_key(key))))
        request = json.dumps({"key": public_key(key), "proof": proof, "label": "browser"})
        code = json.loads(self.get(f"/join/{invitation}/request", request.encode()))["code"]
        self.campus.run(f"{invite} --code {code} {limits}")
        self.sign_in(key)
        return key
