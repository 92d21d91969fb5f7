"""Drives "Step manually" of `interleave test --ui` through the page's websocket."""

import html
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from harness import Case, Table
from live_page import Page, find_all, page_for, text_of


@dataclass
class Offer:
    actor: str
    text: str
    choice: int


@dataclass
class Played:
    # None while a move is possible.
    verdict: str | None
    # Without the faults.
    offers: list[Offer]
    # By the first actor of each process.
    output: dict[str, str]
    # The cells of each table that the run has changed.
    cells: dict[str, list[str]]


class Stepper:
    def __init__(self, page: Page) -> None:
        self.page = page
        page.send("stop")
        page.await_search()

    def play(self, choices: list[int]) -> Played:
        """Makes these choices from the saved state."""
        self.page.send({"play": choices})
        self.page.parts["body"] = ""
        self.page.wait_until(lambda: 'aria-busy="false"' in self.page.parts["body"])
        status, body, verdict = self.page.parts["status"], self.page.parts["body"], self.page.verdict()
        if verdict not in ("manual", "holds", "broken", "undecided"):
            raise AssertionError(f"{choices} cannot be played: {text_of(status)}")
        offers = [
            Offer(text_of(actor), text_of(text), json.loads(html.unescape(command))["play"][-1])
            for actor, column in find_all(r"<li data-lane[^>]*><b[^>]*>(.*?)</b>(.*?)</li>", body)
            for text, command in find_all(r'<code>(.*?)</code>.*?data-command="(.*?)"', column)
        ]
        output = find_all(r"<summary>[^<]*\((.*?)\)</summary><pre>(.*?)</pre>", body)
        tables = find_all(r"<caption>(.*?)</caption>.*?<tbody>(.*?)</tbody>", body)
        return Played(
            None if verdict == "manual" else verdict,
            offers,
            {actors.split(",")[0]: text_of(text) for actors, text in output},
            {text_of(name): [text_of(cell) for cell in re.findall("<td>(.*?)</td>", rows)] for name, rows in tables},
        )


@contextmanager
def stepper_for(case: Case, file: Table) -> Iterator[Stepper]:
    with page_for(case, file, "--max-runs", "1") as page:
        yield Stepper(page)
