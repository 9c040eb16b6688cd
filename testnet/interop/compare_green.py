#!/usr/bin/env python3
"""compare_green.py --wattle PROGRAM PARK...: who used a park's green energy (rules.md, section 26), reckoned here and by `wattle`.

A park is a folder with export and policy. Exit status: 0 all the same, 5 not.
"""

import argparse
import json
import os
import subprocess
import sys
from collections import defaultdict

from exports import Export
from wattle_verify import formats as f
from wattle_verify.codec import decode
from wattle_verify.events import accepted
from wattle_verify.market import pos, share

WHOLE = 10_000
DEFAULT = f.TRACE_TERMS(False, WHOLE, ())


def read(export):
    """The park's clock, settings by their start, and the latest line of each point by interval."""
    offset, settings, lines = 0, {}, defaultdict(dict)
    for leaf in export.leaves:
        kind, fields = decode(f.ENTRY, leaf)
        if kind == f.GENESIS_LEAF:
            offset = decode(f.GENESIS, fields[:-64]).utc_offset
        elif kind == f.EVENT_LEAF and 0 in fields[1]:
            for action, what in accepted(decode(f.EVENT, fields[0][:-64]).action, fields[1]):
                if action == f.SET_TRACE:
                    settings[what[0]] = what[1]
        elif kind == f.DERIVED_LEAF and fields[2][0] in (f.POINT_SETTLED, f.POINT_ADJUSTED):
            fact = fields[2][1]
            lines[fact.interval][fact.point] = fact.line
    return offset, settings, lines


def periods(offset, settings, lines):
    """The intervals that are shared together, with their settings."""
    last = None
    for interval in sorted(lines):
        if last is not None and interval < last:
            continue
        started = [start for start in settings if start <= interval]
        terms = settings[max(started)] if started else DEFAULT
        last = interval + (4 - (interval * 15 + offset) % 60 // 15 if terms.hourly else 1)
        yield terms, [lines[at] for at in range(interval, last) if at in lines]


def trace(export):
    """Used, green and estimated green energy of each point."""
    found = defaultdict(lambda: [0, 0, 0])
    stocks = defaultdict(lambda: [0, 0])
    for terms, rows in periods(*read(export)):
        points = sorted({point for row in rows for point in row})
        given, load, charge, own, kept = ({point: 0 for point in points} for _ in range(5))
        out = sum(pos(sum(line.net for line in row.values())) for row in rows)
        for point in points:
            discharge = 0
            for line in (row[point] for row in rows if point in row):
                generated = line.g1 + line.g2 + line.g + line.loss
                given[point] += generated
                load[point] += line.load
                stored = generated - line.load - line.net
                charge[point] += pos(stored)
                discharge += pos(-stored)
            stock = stocks[point]
            taken = min(stock[0], -(-discharge * WHOLE // terms.yield_bp))
            green = taken * stock[1] // stock[0] if taken else 0
            stock[0] -= taken
            stock[1] -= green
            given[point] += min(discharge, green * terms.yield_bp // WHOLE)
            if point in terms.own:
                own[point] = min(given[point], load[point])
                kept[point] = min(given[point] - own[point], charge[point])
        pot = sum(given[point] - own[point] - kept[point] for point in points)
        pot -= min(out, pot)
        needs = {point: load[point] - own[point] for point in points}
        used = share(min(pot, sum(needs.values())), needs)
        pot -= sum(used.values())
        room = {point: charge[point] - kept[point] for point in points}
        stored = share(min(pot, sum(room.values())), room)
        for point in points:
            stocks[point][0] += charge[point]
            stocks[point][1] += kept[point] + stored[point]
            green = own[point] + used[point]
            measured = all(row[point].actual for row in rows if point in row)
            for place, energy in enumerate((load[point], green, 0 if measured else green)):
                found[point][place] += energy
    return found


def main():
    """Reads the arguments, compares, prints a table."""
    parser = argparse.ArgumentParser(description="Compare who used green energy.")
    parser.add_argument("--wattle", required=True, help="the program wattle")
    parser.add_argument("park", nargs="+", help="a folder with export and policy")
    args = parser.parse_args()
    bad = 0
    for park in args.park:
        export, policy = os.path.join(park, "export"), os.path.join(park, "policy")
        command = (args.wattle, "carbon", "green", "--json", "--export", export, "--policy", policy)
        command += ("--data-dir", os.path.join(park, "computer"))
        theirs = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)["points"]
        names = ("used", "green", "green_not_measured")
        theirs = {int(point): [row[name] for name in names] for point, row in theirs.items()}
        ours = dict(trace(Export(export)))
        good = ours == theirs
        bad += not good
        green = sum(row[1] for row in ours.values())
        print("%-5s %-26s %d Wh of green energy" % ("same" if good else "DIFF", os.path.basename(park), green))
        for point in sorted(ours.keys() | theirs.keys()):
            if ours.get(point) != theirs.get(point):
                print("      point %d: %s, wattle %s" % (point, ours.get(point), theirs.get(point)))
    return 5 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
