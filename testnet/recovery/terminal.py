"""A command in a pseudo-terminal, with a user who reads its screen and types."""

import os
import pty
import re
import select
import signal
import time
from pathlib import Path

from driver import until


class Terminal:
    def __init__(self, arguments: list[str], directory: Path, environment: dict[str, str]) -> None:
        self.screen, self.seen = b"", 0
        self.process, self.keyboard = pty.fork()
        if not self.process:
            # A shell makes its background jobs ignore Ctrl-C.
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.chdir(directory)
            os.execvpe(arguments[0], arguments, environment)

    def text(self, start: int = 0) -> str:
        """The screen from a byte on, as one line."""
        return " ".join(self.screen[start:].decode(errors="replace").split())

    def read(self) -> bool:
        """Takes what the command has printed. Returns whether its terminal is still open."""
        try:
            while select.select([self.keyboard], [], [], 0)[0]:
                self.screen += os.read(self.keyboard, 65_536)
        except OSError:
            return False
        return True

    def shown(self, pattern: str) -> re.Match[str]:
        """Waits until the pattern has appeared since the last answer."""

        def search() -> re.Match[str] | None:
            is_open = self.read()
            found = re.search(pattern, self.text(self.seen))
            assert found or is_open, f"no {pattern!r} in:\n{self.text()}"
            return found

        try:
            found: re.Match[str] = until(pattern, search)
        except TimeoutError as error:
            raise TimeoutError(f"{error} in:\n{self.text()}") from None
        return found

    def answer(self, question: str, line: str) -> None:
        self.shown(question)
        self.seen = len(self.screen)
        # A passphrase is hidden only a moment after its prompt.
        time.sleep(0.2)
        os.write(self.keyboard, f"{line}\n".encode())

    def converse(self, replies: dict[str, str], code: int = 0) -> str:
        """Answers each question that a pattern finds, in any order, until the command ends."""

        def has_ended() -> bool:
            is_open = self.read()
            text = self.text(self.seen)
            question = next((it for it in replies if re.search(f"(?:{it})$", text)), None)
            if question and is_open:
                self.answer(question, replies[question])
            return not is_open

        try:
            until("the last question", has_ended)
        except TimeoutError as error:
            raise TimeoutError(f"{error} in:\n{self.text()}") from None
        return self.finish(code)

    def finish(self, code: int = 0) -> str:
        """Waits for the command's end, and returns its screen."""

        def exit_status() -> list[int]:
            self.read()
            process, status = os.waitpid(self.process, os.WNOHANG)
            return [os.waitstatus_to_exitcode(status)] if process else []

        try:
            actual = until("the command's end", exit_status)[0]
        except TimeoutError as error:
            raise TimeoutError(f"{error} in:\n{self.text()}") from None
        self.read()
        assert actual == code, f"exit {actual}, not {code}:\n{self.text()}"
        return self.text()

    def interrupt(self) -> None:
        os.write(self.keyboard, b"\x03")

        def has_ended() -> bool:
            self.read()
            return bool(os.waitpid(self.process, os.WNOHANG)[0])

        until("the interrupted command's end", has_ended)
