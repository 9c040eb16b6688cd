"""A park with every kind of stored file, whose users follow the remedies that it prints."""

import json
import re
import time
from typing import Any

from campus import Browser
from computer import HOUR, PARK, Desktop
from driver import until
from meter import serve
from sweep import Reader

MONTH = "2026-07"
FIRST = 1_980_928  # The first interval of that month.
COMMANDS = [
    f"bill --month {MONTH} --participant mill",
    f"bill --month {MONTH} --participant cafe",
    f"usage --month {MONTH} --participant mill",
]
POSITION = r'"(committed|sealed|restores|calculated_ms)": ?\d+'
REMEDIES_MAX = 20


class DamagedPark:
    def __init__(self, desktop: Desktop) -> None:
        self.desktop = desktop
        self.paid: list[str] = []
        self.register_wh = 5_000
        self.device = serve(lambda: self.register_wh)
        self.remedies: list[str] = []
        self.close_month()

        Browser(desktop, 1).enroll("mill")
        desktop.run(f"login {desktop.url(1)}", "tenant")
        self.give_tenant_a_key()
        self.adopt_meter()
        desktop.shell("cp desk/policy policy")
        self.pay()
        self.expected = self.answers()

    def close_month(self) -> None:
        """Four meters give enough entries for a file of the index."""
        desktop = self.desktop
        flags = f"--host-name {desktop.office} --backup usb/wattle --recovery-key safe"
        desktop.run(f"setup {PARK.replace('this', 'last')} {flags}")
        self.stop()
        desktop.append("desk/node/node.toml", "[raft]\nsnapshot_entries = 100")
        desktop.run("setup")

        rows = ["participant,building,connection,meter,register"]
        rows += [f"{name},1,900kW,load,0kWh" for name in ("mill", "cafe", "shop", "lab")]
        desktop.run(f"registrar import {desktop.write('list.csv', rows)} --read flat --yes")
        for meter, register in enumerate((1000, 1500, 700, 5), 1):
            read = f"--meter {meter} --register {register}kWh --at 2026-08-01T00:00"
            desktop.run(f"metering read {read} --yes")
        desktop.run("treasurer deposit --participant mill --amount 5000 --reference J1 --yes")
        desktop.run(f"billing approve --month {MONTH} --yes --reason agreed")
        desktop.run("treasurer credit --all --yes")
        for hours in (15, 60):
            self.sleep(hours * HOUR)
        until("the close", lambda: desktop.run("months")["months"])

    def give_tenant_a_key(self) -> None:
        self.desktop.shell("rm -f tenant/key.pem")
        self.run(f"registrar key add {self.desktop.new_key('tenant')} --tenant shop")

    def adopt_meter(self) -> None:
        add = f"add {self.device} --profile generic-integer --meter import=4"
        self.desktop.shell(f"wattle meter {add} --config gateway.toml --node {self.desktop.url(1)}")
        self.run("metering adopt gateway/adopt.json --ratio 4=1 --yes")
        if "every_s" not in (self.desktop.home / "gateway.toml").read_text():
            self.desktop.append("gateway.toml", "every_s = 1\ncheck_power = false")

    def sleep(self, seconds: int) -> None:
        def is_settled() -> bool:
            status = self.desktop.status(1)
            return bool(status["next_settlement"] >= status["park_time_ms"] // 900_000 - 4)

        self.desktop.sleep(seconds)
        until("the settlement", is_settled)

    def run(self, line: str, who: str = "desk") -> Any:
        """Follows a command's remedies until it succeeds."""
        for _ in range(REMEDIES_MAX):
            output = self.desktop.run(line, who, None)
            if "error: " not in self.desktop.messages:
                return output
            assert "next: " in self.desktop.messages, self.desktop.messages
            error, remedy = self.desktop.messages.split("error: ")[-1].split("next: ")
            if flag := re.search(r"add( --take-over \d+)$", remedy):
                line += flag[1]
            else:
                self.follow(error, remedy.split("\nTo confirm")[0], who)
        raise AssertionError(f"no remedy helps {line}: {self.remedies[-1]}")

    def follow(self, fault: str, remedy: str, who: str) -> None:
        desktop = self.desktop
        remedy = " ".join(remedy.split())
        self.remedies.append(f"{' '.join(fault.split())}; {remedy}")
        print(f"  {who}: {self.remedies[-1]}", flush=True)
        assert len(self.remedies) < 10 * REMEDIES_MAX, "the remedies lead in a circle"

        remedy = remedy.replace("DIR", f"usb/{len(self.remedies)}").replace("URL", desktop.url(1))
        if command := re.search(r": ((cp|mv) .*)$", remedy):
            desktop.shell(command[1])
        elif remedy.startswith(("try again in a minute", "wait for the node")):
            time.sleep(2)
        elif remedy.startswith("enter each again"):
            for reference in re.findall(r"CNY (P\d+)", fault):
                self.deposit(reference)
        elif "copy of the `genesis`" in remedy:
            desktop.shell(f"cp desk/node/genesis {who}")
        elif command := re.search(r"wattle (setup --restore \S+)$", remedy):
            self.stop()
            self.run(f"{command[1]} --yes")
        elif key := re.search(r"registrar to add the key (\w+)$", remedy):
            self.run(f"registrar key add {key[1]} --tenant shop")
        elif "wattle key new" in remedy and who == "tenant":
            self.give_tenant_a_key()
        elif command := re.search(r"wattle ((?:(?! again)[^;,])+)( again)?$", remedy):
            self.run(command[1], who)
        else:
            raise AssertionError(f"this remedy cannot be followed: {self.remedies[-1]}")

    def start(self) -> None:
        """Also follows the remedy of each fault that the office is told of."""
        for _ in range(REMEDIES_MAX):
            self.run("setup")
            checks = self.desktop.run("doctor", code=None)
            assert checks, self.desktop.messages
            problems = [problem for check in checks for problem in check["problems"]]
            if not problems:
                return
            self.follow(problems[0]["what"], problems[0]["mend"], "desk")
        raise AssertionError(f"a fault remains: {self.remedies[-1]}")

    def stop(self) -> None:
        self.run("setup --stop")

    def pay(self) -> None:
        self.paid.append(f"P{len(self.paid) + 1}")
        self.deposit(self.paid[-1])

    def deposit(self, reference: str) -> None:
        self.run(f"treasurer deposit --participant shop --amount 9 --reference {reference} --yes")

    def reader(self) -> Reader:
        return Reader(self.run("open --print --key desk/treasurer.pem")["url"], MONTH, FIRST)

    def answers(self) -> dict[str, list[str]]:
        """What the office reads about the closed month, split into fields."""
        answers = {line: json.dumps(self.run(line)) for line in COMMANDS}
        reader = self.reader()
        for route in reader.routes():
            if re.search("month=|from=1|tile", route) and "outlook" not in route:
                answers[route] = reader.get(route, may_be_damaged=True)
        return {key: re.sub(POSITION, "", text).split(",") for key, text in answers.items()}

    def compare(self) -> None:
        """The answers are the first ones, and the ledger has each confirmed payment once."""
        self.pay()
        for question, answer in self.answers().items():
            assert answer == self.expected[question], (
                question,
                {*answer} ^ {*self.expected[question]},
            )
        listed = json.dumps(self.run("billing payment list"))
        assert sorted(re.findall(r'"(P\d+)"', listed)) == sorted(self.paid), listed

    def verify(self) -> None:
        """The regulator verifies a new export, and accepts any restore."""

        def is_sealed() -> bool:
            self.desktop.sleep(30)
            status = self.desktop.status(1)
            return bool(status["sealed"]["size"] == status["tree_size"])

        until("a seal", is_sealed)
        self.run("export --out export")
        for restore in self.desktop.status(1)["recovery"]["restores"][-1:]:
            if restore["id"] not in (self.desktop.home / "policy").read_text():
                accept = f"log next-policy export --policy policy --accept-recovery {restore['id']}"
                self.desktop.write("policy", [self.run(accept, "audit")["policy"]])
        self.run("verify export --policy policy", "audit")
        self.desktop.shell("rm -r export")
