"""A quarter that the office handles in a browser, on a node that hides names.

The browser test does the office's work. This script plays the meters, the utility and the clock,
and compares the bills with the independent calculation.
"""

import json
from pathlib import Path

import truth
from checks import check_documents, check_exact, check_notes
from leases import ALWAYS, Lease, Park
from office import DAY, Meter, Office, yuan
from truth import DECEMBER, at, stamp

MOVE, REPLACED = at(1, 16), at(1, 20, 10)
KIOSK_WH, NEW_RATIO = 4_000, 40


class HiddenOffice(Office):
    def create(self, first: int) -> None:
        super().create(first)
        config = self.home / "node/node.toml"
        config.write_text(f"hide_names = true\n{config.read_text()}")


def kiosk_register(start: int, time: int) -> float:
    """What the kiosk's meter displays, in kWh. The new one has a transformer."""
    if time <= REPLACED:
        return (time - start) * KIOSK_WH / 1000
    return (time - REPLACED) * KIOSK_WH / NEW_RATIO / 1000


def quarter(home: Path) -> None:
    kiosk = [KIOSK_WH] * len(truth.TIMES)
    leases = {
        "cold-store": Lease(truth.COLD_STORE),
        "kiosk": Lease(kiosk, is_hand_read=True),
        "leaver": Lease(truth.OFFICE, range(ALWAYS.start, MOVE)),
        "successor": Lease(truth.OFFICE, range(MOVE, ALWAYS.stop)),
    }
    meters = {
        "SH-01": Meter("cold-store", truth.COLD_STORE, ratio=120, registered_ratio=80),
        "SH-02": Meter("kiosk", kiosk, profile="flat"),
        "SH-03": Meter("leaver", truth.OFFICE),
    }
    park = Park(range(at(12, 25), at(3, 1)), leases)
    office, start = HiddenOffice(home, park, meters), park.period.start
    office.set_later_tariffs()
    key = office.run(f"key new --no-passphrase {office.key('successor')}")["key"]
    print(f"WATTLE_URL=http://{office.api}", flush=True)
    bills = {}
    for month, period in park.months.items():
        office.advance(period.stop + DAY)
        imported, exported, charges, _ = park.utility_bill(month)
        bill = {"imported": imported / 1000, "exported": exported / 1000}
        read = {"at": stamp(period.stop), "register": kiosk_register(start, period.stop)}
        paper = {
            "files": office.reading_files(period.stop),
            "read": read,
            "utility_bill": bill | {"purchases": yuan(charges), "reference": f"SGCC-{month}"},
            "replacement": {"at": stamp(REPLACED), "last": kiosk_register(start, REPLACED)},
            "key": key,
        }
        input(f"ENDED {json.dumps(paper)}\n")
        documents = office.issue(month, office.inspect(f"billing draft --month {month}"))
        if month == DECEMBER:
            bills = check_documents(office, month, documents)
        else:
            check_exact(office, month, documents)
    notes = [it["note"] for it in office.inspect("billing note list")["posted"]]
    check_notes(office, DECEMBER, bills, notes, ["cold-store"])
    office.verify()
    input("CORRECT: the bills and notes are right. Press Enter to stop.\n")
