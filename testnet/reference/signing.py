"""Signs requests with OpenSSL, as a program without Wattle's client would."""

import subprocess
import tempfile
from pathlib import Path
from typing import Any


def openssl(*arguments: str | Path) -> bytes:
    return subprocess.check_output(["openssl", *arguments])


def public_key(key: Path) -> str:
    return openssl("pkey", "-pubout", "-outform", "DER", "-in", key)[-32:].hex()


def signature(key: Path, message: bytes) -> str:
    with tempfile.NamedTemporaryFile(buffering=0) as file:
        file.write(message)
        return openssl("pkeyutl", "-sign", "-rawin", "-in", file.name, "-inkey", key).hex()


def signed_headers(key: Path, status: Any, request: str) -> dict[str, str]:
    """`status` is the response of /v1/status, and `request` is the method and the path."""
    time = str(status["park_time_ms"])
    message = b"wattle/request/v0\n" + bytes.fromhex(status["park"]) + f"{request}\n{time}".encode()
    signed = signature(key, message)
    return {"wattle-key": public_key(key), "wattle-time": time, "wattle-signature": signed}
