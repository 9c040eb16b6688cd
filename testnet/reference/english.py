"""Finds English and nine-decimal amounts in what `wattle` printed for a Chinese reader.

A transcript has each command on a line that begins with `$ `, followed by its output. As a program,
this checks the transcript that its argument names.
"""

import re
import sys
from pathlib import Path

# A profile is printed as the file that it is, with its comments.
CHECKED = re.compile(r"(^| |/)wattle( (?!meter profile \w)|$)")
# Text that is typed or copied, and therefore the same in every language.
VERBATIM = re.compile(
    r"""
      ^[{\[]$ .*? ^[}\]]$                               # JSON
    | <!doctype\ html> .*? </html>
    | "[^"\n]*" | '[^'\n]*' | `[^`\n]*` | “[^”\n]*”     # quoted values
    | \b(sudo|wattled?|wattle-\w+|chmod|systemctl|journalctl|cargo)
        (\s?\ [!-~]+)+                                  # commands
    | \bdemo\ restart\b
    | --[a-z-]+(\ [!-~]+)?                              # flags
    | [!-~]*[a-z][/_=.@:-][!-~]+                        # paths, addresses and names
    | (?<!\.)\b[0-9a-f]{8,}\b                           # keys and hashes
    | bytes\ to\ root|(log|author)\ signatures          # the names of a verification's checks
    | key\ validity|energy\ balance
    """,
    re.ASCII | re.DOTALL | re.MULTILINE | re.VERBOSE,
)
# Two words in a row, a word before a number, or the label of a message.
ENGLISH = re.compile(
    r"\b[A-Za-z][a-z]+ [a-z]{2,}\b|\b[a-z]{4,} \d|\b(error|warning|note|next): ", re.ASCII
)
NINE_DECIMALS = re.compile(r"\d\.\d{9}")


def faults(transcript: str) -> list[str]:
    """Each offending line once, with its command."""
    found: dict[str, str] = {}
    for record in re.split(r"^\$ ", transcript, flags=re.MULTILINE):
        command, _, output = record.partition("\n")
        if not CHECKED.search(command):
            continue
        blanked = VERBATIM.sub(lambda match: "·" + "\n" * match[0].count("\n"), output)
        for line, prose in zip(output.split("\n"), blanked.split("\n"), strict=True):
            if ENGLISH.search(prose) or NINE_DECIMALS.search(prose):
                found.setdefault(line, command)
    return [f"$ {command}\n{line}" for line, command in found.items()]


def check(path: Path) -> None:
    if found := faults(path.read_text(encoding="utf-8", errors="replace")):
        sys.exit("\n".join([*found, f"FAIL: {len(found)} lines have English or nine decimals"]))


if __name__ == "__main__":
    check(Path(sys.argv[1]))
