"""A meter reader's phone, whose key the command line can also use."""

import json
import re

from signing import public_key, signature

from node import HTTP, Node

READER = "--key desk/reader.pem"


def join(park: Node) -> None:
    """Accepts an invitation with a new key, and signs in with it."""
    park.run(f"key new --no-passphrase {READER}")
    key = park.home / "desk/reader.pem"
    link = park.run("invite --reader")["url"].partition("#")[0]
    template = re.findall('data-message="([^"]*)"', HTTP.open(link).read().decode())[0]
    proof = signature(key, bytes.fromhex(template.replace("{key}", public_key(key))))

    request = json.dumps({"key": public_key(key), "proof": proof, "label": "phone"})
    code = json.load(HTTP.open(f"{link}/request", request.encode()))["code"]
    park.run(f"invite --reader --code {code}")
    park.sign_in("reader")
