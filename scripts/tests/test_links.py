"""Every relative link and picture in the documents leads to a file, and every anchor to a heading."""

import re
import subprocess
import unittest
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FENCED = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
CODE = re.compile(r"`[^`\n]*`")
LINK = re.compile(r'\]\(([^)\s]+)\)|<img src="([^"]+)"')


def documents() -> list[Path]:
    command = ["git", "-c", f"safe.directory={ROOT}", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"]
    names = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
    return [ROOT / name for name in names if (ROOT / name).is_file()]


def prose(document: Path) -> str:
    return FENCED.sub("", document.read_text(encoding="utf-8"))


def anchors(text: str) -> set[str]:
    """As GitHub makes them: lower case, without punctuation, with hyphens for spaces, and numbered when repeated."""
    headings = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    names = Counter(re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings)
    return {f"{name}-{number}" if number else name for name, count in names.items() for number in range(count)}


def links(text: str) -> list[str]:
    found = (link or picture for link, picture in LINK.findall(CODE.sub("", text)))
    return [link for link in found if "://" not in link]


def is_broken(document: Path, link: str) -> bool:
    path, _, anchor = link.partition("#")
    target = document.parent / path if path else document
    if not target.exists():
        return True
    return bool(anchor) and anchor not in anchors(prose(target))


class Links(unittest.TestCase):
    maxDiff = None

    def test_every_link_leads_somewhere(self) -> None:
        found = [(document, link) for document in documents() for link in links(prose(document))]
        self.assertIn((ROOT / "README.md", "docs/install.md"), found)
        broken = [f"{document.relative_to(ROOT)}: {link}" for document, link in found if is_broken(document, link)]
        self.assertEqual(broken, [])

    def test_missing_file_and_missing_heading_are_broken(self) -> None:
        readme = ROOT / "README.md"
        self.assertTrue(is_broken(readme, "docs/no-such-page.md"))
        self.assertTrue(is_broken(readme, "docs/install.md#no-such-heading"))

    def test_readme_lists_every_page(self) -> None:
        pages = {f"docs/{page.name}" for page in (ROOT / "docs").glob("*.md")}
        self.assertEqual(pages - set(links(prose(ROOT / "README.md"))), set())
