"""Drives the page of `interleave test --ui` through its websocket."""

import html
import json
import re
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from harness import PATIENCE_SECONDS, SHORT_GRACE, Case, Table
from websockets.sync.client import ClientConnection, connect


def text_of(markup: str) -> str:
    return html.unescape(re.sub(r"<[^>]*>", "", markup))


def find_all(pattern: str, markup: str) -> list[tuple[str, str]]:
    return re.findall(pattern, markup, re.DOTALL)


class Page:
    def __init__(self, socket: ClientConnection) -> None:
        self.socket = socket
        # The HTML of each part, by the id of its element.
        self.parts: dict[str, str] = {}
        self.wait_until(lambda: 'data-phase="starting"' not in self.parts["head"])

    def send(self, command: object) -> None:
        self.socket.send(json.dumps(command))

    def wait_until(self, is_so: Callable[[], bool]) -> None:
        """Reads at least one frame."""
        while True:
            self.parts |= json.loads(self.socket.recv(timeout=PATIENCE_SECONDS))
            if is_so():
                return

    def verdict(self) -> str:
        """That of the search, or of a manual run."""
        return str(re.findall(r'data-verdict="(\w+)"', self.parts["status"])[0])

    def await_search(self) -> str:
        if self.verdict() == "none":
            self.wait_until(lambda: self.verdict() != "none")
        return self.verdict()

    def triggers(self) -> dict[str, str]:
        """The command of each trigger, by its kind and a part of its title."""
        buttons = find_all(r'<button([^>]*id="trigger-[^>]*)>(.*?)</button>', self.parts["toolbar"])
        found = {}
        for attributes, label in buttons:
            kind, command = re.findall(r"trigger-(\w+)", attributes)[0], re.search(r'data-command="(.*?)"', attributes)
            if command:
                found[f"{kind}: {text_of(label)}"] = html.unescape(command[1])
        return found

    def press(self, pattern: str) -> str:
        """Makes the run of the first trigger that matches, and returns the outcome on the card."""
        commands = [command for title, command in self.triggers().items() if re.search(pattern, title)]
        assert commands, f"no trigger matches {pattern}: {list(self.triggers())}"
        self.socket.send(commands[0])
        self.send("skip")
        self.parts["card"] = ""
        return self.await_card()

    def await_card(self) -> str:
        self.wait_until(lambda: 'data-settled="true"' in self.parts["card"])
        return str(re.findall(r'data-outcome="(\w+)"', self.parts["card"])[-1])

    def node(self, name: str) -> str:
        """The words in a box of the flow."""
        box = re.findall(rf'data-testid="node-{name}"[^>]*>(.*?)</div></div>', self.parts["flow"], re.DOTALL)[0]
        return " ".join(text_of(box.replace("<", " <")).split())


@contextmanager
def page_for(case: Case, file: Table | str, *flags: str) -> Iterator[Page]:
    program = case.start(file, "--ui", *SHORT_GRACE, *flags)
    assert program.stdout
    try:
        address = re.search(r"http://([^/]+)/\w+/", program.stdout.readline())
        assert address, "--ui printed no address"
        url = f"ws{address[0].removeprefix('http')}socket"
        origin = {"Origin": f"http://{address[1]}"}
        with connect(url, additional_headers=origin, proxy=None, ping_interval=None, max_size=None) as socket:
            yield Page(socket)
    finally:
        program.send_signal(signal.SIGINT)
        case.finish(program)
