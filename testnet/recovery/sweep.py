"""A signed-in browser that reads every route and page of a node."""

import json
import re
import ssl
import urllib.error
import urllib.request
from typing import Any

from driver import DEADLINE_S, until

# These routes describe a node, and not the ledger. So does the page /.
EXEMPT = """/livez /readyz /metrics /openapi.json /checkpoint /checkpoint/witnessed /v1/addresses
/v1/backup /v1/evidence /v1/faults /v1/faults/details /v1/invitations /v1/restores /v1/status
/v1/trust /v1/trust/certificate /v1/trust/network-key /v1/witnesses""".split()


class Reader:
    """A session at one node. `month` is the one whose pages it reads."""

    def __init__(self, sign_in_link: str, month: str, first_interval: int) -> None:
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.url = sign_in_link.split("/open")[0]
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=context),
            urllib.request.HTTPCookieProcessor(),
        )
        self.opener.open(sign_in_link)

        self.month = month
        self.values = {"participant": 1, "meter": 1, "point": 1, "month": month, "count": 200}
        self.values |= {"from": first_interval, "to": first_interval + 55}
        self.values |= {"interval": first_interval + 8, "year": month[:4]}

    def get(self, path: str, may_be_missing: bool = False, may_be_damaged: bool = False) -> str:
        def finished() -> str:
            try:
                with self.opener.open(self.url + path, timeout=DEADLINE_S) as response:
                    body: str = response.read().decode("latin-1")
            except urllib.error.HTTPError as error:
                if may_be_missing and error.code == 404:
                    return "missing"
                problem = error.read()
                if may_be_damaged and error.code == 503 and b'"damaged"' in problem:
                    return ""
                raise AssertionError(f"{path}: {problem[:300]!r}") from error
            return "" if re.search('"pending":true|id="(pending|preparing)"', body) else body

        return str(until(path, finished))

    def routes(self) -> list[str]:
        """Every route without a path parameter, with values for the queries that it requires."""
        paths = json.loads(self.get("/openapi.json"))["paths"]
        targets = ["/tile/entries/000", "/tile/0/000", f"/v1/state?month={self.month}"]
        for path, methods in paths.items():
            if "get" in methods and "{" not in path and path not in EXEMPT:
                names = [it["name"] for it in methods["get"].get("parameters", []) if needs(it)]
                values = self.values if "to" in names else self.values | {"from": 0}
                targets.append(f"{path}?{'&'.join(f'{it}={values[it]}' for it in names)}")
        return [it.rstrip("?") for it in targets]

    def pages(self) -> list[str]:
        """The office's pages and a tenant's, as far as they describe the ledger."""
        of_month = ("draft", "bills", "corrections", "disputes")
        others = ("tenants", "meters", "payments", "tariffs", "waiting", "year")
        of_tenant = ("", "/bills", f"/bills/{self.month}", "/trade", f"/energy?period={self.month}")
        return [
            *(f"/office/{page}?month={self.month}" for page in of_month),
            *(f"/office/{page}" for page in others),
            *(f"/participants/1{page}" for page in of_tenant),
        ]


def needs(parameter: Any) -> bool:
    is_wanted = parameter.get("required") or parameter["name"] in ("from", "to")
    return bool(parameter["in"] == "query" and is_wanted)
