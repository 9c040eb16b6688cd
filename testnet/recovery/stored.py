"""Every kind of file that Wattle stores, and how one of its bits is flipped."""

import random
import re
from dataclasses import dataclass
from pathlib import Path

NODE = "desk/node/"
LEDGER = "usb/[^/]+/park-[^/]+/"
HISTORY = [
    "checkpoint",
    r"checkpoints/\d+",
    r"tile/\d/\d+",
    r"tile/\d/\d+\.p/\d+",
    r"tile/entries/\d+(\.gz)?",
    r"tile/entries/\d+\.p/\d+",
]
OUTBOX = [
    r"outbox/\w+-\d+\.event",
    r"outbox/\w+\.next",
    r"outbox/\w+\.recorded",
    r"outbox/sent/\w+/\d+",
    r"outbox/sent/\w+/handled",
    "outbox/restored",
    "outbox/discarded/.*",
    r"outbox/unreported/.*\.event",
]
CLIENT = ["genesis", "login.toml", "nodes.json", "trust.json", r"receipts/.*", *OUTBOX]
OFFICE_FILES = [
    r"(authority|meter-\d+|registrar|regulator|treasurer)\.pem",
    r"(authority|authority-chain|node-\d+)\.crt",
    r"outbox/bills/.*",
    *("display-name", "network.key", "node.toml", "policy", "setup.json", "not-restored.json"),
]

# Each pattern is one kind. A group's kinds are damaged together.
GROUPS = {
    "history": [f"{NODE}history/{kind}" for kind in (*HISTORY, "months")],
    "derived": [
        NODE + kind
        for kind in (
            *(r"index/[^/]+", r"locks/.*\.state", r"snapshots/.*place", r"snapshots/.*snapshot"),
            *("sums/sled/conf", "sums/sled/db", r"sums/sled/snap\..*", "sums/state"),
            *(rf"backup-\w+\.{it}" for it in ("destination", "position", "progress", "state")),
            *("backed-up", "backup-reports/service", "unsealed"),
        )
    ],
    "vital": [
        NODE + kind
        for kind in (
            *(r"wal/.*", r"keys/\w+\.pem", "keys/used", r"node-\d+\.crt", "node.toml", "genesis"),
            *("network.key", "registration", "original", "display-name", "outbox/restored"),
            *(f"{it}.json" for it in ("addresses", "invitations", "node", "safeguards")),
            *(f"{it}.json" for it in ("sessions", "tls-authorities", "trust")),
        )
    ]
    + ["desk/backup-position.json"],
    "office": [f"desk/{kind}" for kind in (*CLIENT, *OFFICE_FILES)],
    "backup": [
        *(f"usb/[^/]+/office-[^/]+/{kind}" for kind in (*CLIENT, *OFFICE_FILES, "versions/.*")),
        "usb/[^/]+/office-[^/]+/backup-position.json",
        *(LEDGER + kind for kind in (*HISTORY, r"unsealed(\.\d+)?", "local/.*json", "local/.*zip")),
    ],
    "tenant": [f"tenant/{kind}" for kind in (*CLIENT, "key.pem")],
    "gateway": [f"gateway/{kind}" for kind in (*CLIENT, r"meter-\d+\.pem", r"meters/\d+\.json")],
    "verifier": [r"audit/verified/\w+/\d+-\w+"],
}
# No program takes an answer from these, or they are being written.
UNREAD = re.compile(
    r".*(\.log|[./]lock|\.turn|\.damaged|\.broken|\.unused|\.tmp-.*|\.new|/(ready|gateway)\.json|/adopt\.json)"
    r"|.*/(damaged|retired-[^/]+|replaced-keys)/.*"
)
# People edit these, and a flip that leaves one valid is an edit. A set top bit makes it invalid.
EDITED = ("display-name", "login.toml", "node.toml")
OWNERS = ("desk", "usb", "tenant", "gateway", "audit")


@dataclass
class Flip:
    path: Path
    offset: int
    mask: int

    def apply(self) -> None:
        """Changes the file in place, as a disk would."""
        print(f"  {self.path}: byte {self.offset} ^ {self.mask}", flush=True)
        with open(self.path, "r+b") as file:
            file.seek(self.offset)
            byte = file.read(1)[0]
            file.seek(self.offset)
            file.write(bytes([byte ^ self.mask]))


def classify(home: Path) -> dict[str, list[Path]]:
    """The files of each kind. A file of an unknown kind fails."""
    kinds = [kind for group in GROUPS.values() for kind in group]
    files: dict[str, list[Path]] = {}
    unknown = []
    for path in sorted(path for owner in OWNERS for path in (home / owner).rglob("*")):
        name = str(path.relative_to(home))
        if path.is_file() and not UNREAD.fullmatch(name):
            kind = next((kind for kind in kinds if re.fullmatch(kind, name)), "")
            files.setdefault(kind, []).append(path)
            unknown += [] if kind else [name]
    assert not unknown, f"files of an unknown kind: {unknown}"
    return files


def choose(home: Path, group: str, draw: random.Random) -> list[Flip]:
    """One bit of each kind in a group. The zeros that a file has reserved are not in use."""
    files = classify(home)
    flips = []
    for kind in GROUPS[group]:
        path = draw.choice(files[kind]) if kind in files else None
        if path and (used := len(path.read_bytes().rstrip(b"\0"))):
            bit = 7 if path.name in EDITED else draw.randrange(8)
            flips.append(Flip(path, draw.randrange(used), 1 << bit))
    assert flips, f"no file of the group {group}"
    return flips
