"""The checkpoint that a policy pins (rules/verification.md, membership changes)."""

from collections.abc import Callable
from typing import Any


def check_pin(
    policy: Any, size: int, restores: list[bytes], root_at: Callable[[int], bytes], report: Any
) -> None:
    """Holds a history of `size` entries, which the policy has accepted, against its pin."""
    signatures = {"log signatures", "quorum"}
    if policy.pin is None or signatures & {*report.failed, *report.unknown}:
        return
    pinned, root = policy.pin
    if pinned <= size and root_at(pinned) == root:
        return

    reason = f"the entries lack the checkpoint of {pinned} entries that the policy pins"
    if size < pinned or not set(policy.restores[-1:]) <= set(restores):
        report.unknown["pin"] = reason
    else:
        report.fail("pin", None, reason)
