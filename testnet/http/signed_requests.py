"""Signs requests as the description of the API says it."""

import hashlib
import json
import re
import urllib.request
from pathlib import Path

import requests
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    PublicFormat,
    load_pem_private_key,
)


class Signed(requests.auth.AuthBase):
    """Three headers for each request, by one key of the park."""

    def __init__(self, url: str, key: Path) -> None:
        loaded = load_pem_private_key(key.read_bytes(), None)
        assert isinstance(loaded, Ed25519PrivateKey), "a key of a park is an Ed25519 key"
        self.key = loaded
        public = loaded.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        self.public = public.hex()
        with urllib.request.urlopen(f"{url}/v1/status") as answer:
            status = json.load(answer)
        self.park = bytes.fromhex(status["park"])
        # Good for ten minutes, also where the park's clock runs fast.
        self.time = str(status["park_time_ms"])

    def __call__(self, request: requests.PreparedRequest) -> requests.PreparedRequest:
        # Like a client, replace a well-formed hash of the body with the right one.
        body = request.body.encode() if isinstance(request.body, str) else request.body or b""
        digest = f"sha256={hashlib.sha256(body).hexdigest()}"
        request.url = re.sub(r"sha256=[0-9a-fA-F]{64}(?=&|$)", digest, request.url or "")
        text = f"{request.method} {request.path_url}\n{self.time}"
        message = b"wattle/request/v0\n" + self.park + text.encode()
        request.headers["wattle-key"] = self.public
        request.headers["wattle-time"] = self.time
        request.headers["wattle-signature"] = self.key.sign(message).hex()
        return request
