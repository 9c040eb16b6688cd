"""The recovery key, restores and editions (rules.md, section 30)."""

from hashlib import sha256
from typing import Any

from . import formats as f
from .ed25519 import key_accepted, signature_holds
from .members import KEYS_AT, MAX_NODE_ID, MAX_NODES, MAX_VOTERS
from .rules import require

EDITION = 11
OPERATIONS = ("set_key", "replace_office", "restore", "finish")


def new_key(operation: Any) -> Any:
    """The key that an operation registers, with its role, or None."""
    kind, fields = operation
    if kind == f.SET_KEY and fields is not None:
        return fields, (f.REGULATOR, None)
    return (fields[1], fields[0]) if kind == f.REPLACE_OFFICE else None


def listed(record: Any) -> dict[str, Any]:
    """An accepted request as a row of the report."""
    kind, fields = record.operation
    signer = "the recovery key" if record.by_recovery_key else "the registrar and treasurer"
    row = {"claim": "recovery", "status": "ok", "entry": record.entry, "id": record.id.hex()}
    row["operation"] = what = OPERATIONS[kind]
    if kind == f.RESTORE:
        row["recovered"] = {"size": fields.size, "root": fields.root.hex()}
        what += f" from {fields.size} entries, root {fields.root.hex()}, discarding any later ones"
    elif added := new_key(record.operation):
        what += f" {added[0].hex()}"
    return row | {"reason": f"{what}, signed by {signer}"}


class Recovery:
    """The part of the ledger that no single office key controls."""

    def recovery_records(self: Any, *kinds: int) -> list[Any]:
        records = sorted(self.state.rows[f.T_RECOVERY].values())
        return [record for record in records if not kinds or record.operation[0] in kinds]

    def recovery_key(self: Any) -> Any:
        records = self.recovery_records(f.SET_KEY)
        return records[-1].operation[1] if records else None

    def first_sequence(self: Any) -> Any:
        records = self.recovery_records(f.RESTORE)
        return records[-1].operation[1].sequence if records else 0

    def forget_skipped(self: Any, event: Any, before: int) -> None:
        """Drops the outcomes that a restore's jump in sequence has made too old."""
        if event.sequence == self.first_sequence() + 1:
            for author, sequence in list(self.state.rows[f.T_OUTCOMES]):
                if author == event.author and sequence < before:
                    self.state.drop(f.T_OUTCOMES, author, sequence)

    def paused_at(self: Any) -> Any:
        """The time of the first unfinished restore, or None."""
        times: list[int] = []
        for record in self.recovery_records(f.RESTORE, f.FINISH):
            times = [] if record.operation[0] == f.FINISH else [*times, record.time]
        return times[0] if times else None

    def deadline_time(self: Any) -> Any:
        paused = self.paused_at()
        return self.time if paused is None else paused

    def check_recovery_hold(self: Any, event: Any) -> None:
        number, fields = event.action
        if number == f.WITHDRAW or number == f.MOVE_RESIDUE and fields[0] > 0:
            require(self.paused_at() is None or event.issued < self.paused_at(), 604)

    def set_edition(self: Any, event: Any, record: Any, index: int, edition: int) -> None:
        require(edition > (self.state.get(f.T_EDITION) or 4), 607)
        if edition >= 8 > (self.state.get(f.T_EDITION) or 4):
            self.start_note_limits()
        self.state.put(f.T_EDITION, (), edition)
        self.amend_leases(edition)

    def principal(self: Any, office: int, key: Any) -> Any:
        for record in self.recovery_records(f.REPLACE_OFFICE):
            role, appointed = record.operation[1]
            key = appointed if role[0] == office else key
        rows = self.state.rows[f.T_KEYS]
        added = {row.added: one for (one,), row in rows.items() if row.role[0] == office}
        while key is not None and rows[key,].revoked is not None:
            key = added.pop(rows[key,].revoked, None)
        return key

    def authorize(self: Any, request: Any, message: bytes) -> bool:
        signers, added = [key for key, _ in request.approvals], new_key(request.operation)
        require(len(signers) <= 8 and (added is None or added[0] in signers), 600)
        for key, signature in request.approvals:
            require(key_accepted(key) and signature_holds(key, message, signature), 600)
        if self.recovery_key() in signers:
            return True
        require(request.operation[0] != f.REPLACE_OFFICE, 606)
        rows = [self.state.get(f.T_KEYS, key) for key in signers]
        offices = {row.role[0] for row in rows if row and row.revoked is None}
        require({f.REGISTRAR, f.TREASURER} <= offices, 600)
        founders = (f.TREASURER, self.genesis.treasurer), (f.REGULATOR, self.genesis.regulator)
        require(any(self.principal(*founder) in signers for founder in founders), 605)
        return False

    def submit_recovery(self: Any, event: Any, record: Any, index: int, request: Any) -> None:
        require(request.operation[0] != f.RESTORE, 602)
        self.recover(index, request)

    def recover(self: Any, index: int, request: Any) -> None:
        records, operation = self.recovery_records(), request.operation
        previous = records[-1].id if records else bytes(32)
        require((request.park, request.previous) == (self.park, previous), 601)
        message = b"wattle/recovery/v0\n" + self.park + previous + f.OPERATION.write(operation)
        by_key, added = self.authorize(request, message), new_key(operation)
        require(added is None or self.key_unused(added[0]), 112)
        kind, fields = operation
        if kind == f.SET_KEY:
            require(fields != self.recovery_key(), 602)
            if self.recovery_key():
                self.end_key(self.recovery_key(), index)
        elif kind == f.REPLACE_OFFICE:
            require(fields[0][0] in (f.REGISTRAR, f.TREASURER), 602)
            for (key,), row in list(self.state.rows[f.T_KEYS].items()):
                if row.role == fields[0]:
                    self.end_key(key, index)
        elif kind == f.RESTORE:
            self.replace_voters(index, fields)
        else:
            require(self.paused_at() is not None, 602)
        if added:
            self.put_key(*added, index)
        signers, name = tuple(key for key, _ in request.approvals), sha256(message).digest()
        row = f.RECOVERY_RECORD(index, name, self.time, operation, by_key, signers)
        self.state.put(f.T_RECOVERY, (index,), row)

    def replace_voters(self: Any, index: int, restore: Any) -> None:
        ids, former = [node.id for node in restore.voters], self.node_ids()
        rows, put = dict(self.state.rows[f.T_KEYS]), self.state.put
        require(1 <= len(ids) <= MAX_VOTERS and ids == sorted(set(ids)), 602)
        require(restore.sealed <= restore.size, 602)
        require(max(row.sequence for row in rows.values()) < restore.sequence <= 2**52, 602)
        require(len(former) + len(ids) <= MAX_NODES, 172)
        require(1 <= ids[0] and ids[-1] <= MAX_NODE_ID, 170)
        require(not set(ids) & set(former), 171)
        keys = [key for node in restore.voters for key in node[KEYS_AT:]]
        require(all(map(key_accepted, keys)), 111)
        require(all(map(self.key_unused, keys)) and len(set(keys)) == len(keys), 112)
        for number in former:
            put(f.T_WANTED, (number,), f.REMOVED)
        for node in restore.voters:
            put(f.T_WANTED, (node.id,), f.VOTER)
            put(f.T_NODES, (node.id,), f.REGISTERED_NODE(node, index))
        put(f.T_MEMBERSHIP, (), f.MEMBERSHIP(tuple(ids), (), index))
        self.know_nodes()
        for (key,), row in rows.items():
            put(f.T_KEPT_SEQUENCES, (index, key), row.sequence)
            put(f.T_KEYS, (key,), row._replace(sequence=restore.sequence))
