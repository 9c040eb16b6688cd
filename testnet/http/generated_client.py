"""Reads a park through the package `generated`, which openapi-python-client has made."""

import importlib
import json
import os
import pkgutil
import urllib.request
from pathlib import Path
from typing import Any

import requests
from signed_requests import Signed

URL = os.environ["WATTLE_URL"]
SIGNER = Signed(URL, Path(os.environ["WATTLE_KEY"]))
ESSENTIAL = ("days", "prices", "statement", "balance", "registry", "draft", "keys/{key}")


def fetch(path: str) -> Any:
    with urllib.request.urlopen(URL + path) as response:
        return json.load(response)


def sign(request: Any) -> None:
    signed = SIGNER(requests.Request(request.method, str(request.url)).prepare())
    request.headers.update(signed.headers)


def main() -> None:
    """Calls every JSON route that the known values suffice for, and compares what was parsed."""
    package = importlib.import_module("generated")
    client = package.Client(URL, httpx_args={"event_hooks": {"request": [sign]}})
    names = [it.name for it in pkgutil.walk_packages(package.__path__, "generated.")]
    modules = [importlib.import_module(name) for name in names if ".api." in name]
    last = fetch("/v1/status")["next_settlement"] - 1
    values = {"participant": 1, "meter": 1, "key": SIGNER.public}
    values |= {"from": last - 95, "to": last, "interval": last - 48}
    called = []
    for path, methods in fetch("/openapi.json")["paths"].items():
        operation = methods.get("get", {})
        content = operation.get("responses", {}).get("200", {}).get("content", {})
        needed = [it["name"] for it in operation.get("parameters", []) if it.get("required")]
        if "application/json" not in content or not set(needed) <= set(values):
            continue
        sources = ((it, Path(str(it.__file__)).read_text("utf-8")) for it in modules)
        found = [it for it, text in sources if f'"url": "{path}"' in text and '"get"' in text]
        assert found, f"no function was generated for {path}"
        arguments = {"from_" if name == "from" else name: values[name] for name in needed}
        response = found[0].sync_detailed(client=client, **arguments)
        if response.status_code == 200 and hasattr(response.parsed, "to_dict"):
            assert response.parsed.to_dict() == json.loads(response.content), path
            called.append(path.removeprefix("/v1/"))
    assert set(ESSENTIAL) <= set(called), called
    print(f"PASS: the generated client read {len(called)} routes")


if __name__ == "__main__":
    main()
