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
DOCS = ROOT / "docs"
# A page of the manual, as a message or a comment names it.
ADDRESS = re.compile(r"\bdocs/[\w/-]+\.md(?:#[\w-]+)?")
SOURCES = ("*.rs", "*.py", "*.ts", "*.mjs", "*.sh", "*.toml", "*.yml", "*.yaml", "dev", "Dockerfile")


def files(*patterns: str) -> list[Path]:
    command = ["git", "-c", f"safe.directory={ROOT}", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.check_output([*command, *patterns], cwd=ROOT, text=True).split("\0")
    return [ROOT / name for name in names if (ROOT / name).is_file()]


def prose(document: Path) -> str:
    return FENCED.sub("", document.read_text(encoding="utf-8"))


def anchors(text: str) -> set[str]:
    """The anchors that GitHub gives headings: lower case, with hyphens, and numbered when repeated."""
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
        found = [(document, link) for document in files("*.md") for link in links(prose(document))]
        self.assertIn((ROOT / "README.md", "docs/install.md"), found)
        broken = [f"{document.relative_to(ROOT)}: {link}" for document, link in found if is_broken(document, link)]
        self.assertEqual(broken, [])

    def test_missing_file_and_missing_heading_are_broken(self) -> None:
        readme = ROOT / "README.md"
        self.assertTrue(is_broken(readme, "docs/no-such-page.md"))
        self.assertTrue(is_broken(readme, "docs/install.md#no-such-heading"))

    def test_index_lists_every_page(self) -> None:
        self.assertIn("docs/README.md", links(prose(ROOT / "README.md")))
        pages = {page.relative_to(DOCS).as_posix() for page in DOCS.rglob("*.md")}
        pages |= {f"../{page.name}" for page in ROOT.glob("*.md")}
        unlisted = pages - set(links(prose(DOCS / "README.md")))
        self.assertEqual(unlisted, {"README.md", "../README.md"})

    def test_every_picture_is_shown(self) -> None:
        shown = {(document.parent / link).resolve() for document in files("*.md") for link in links(prose(document))}
        pictures = set(files("docs/*.png", "docs/*.gif"))
        self.assertIn(DOCS / "live.png", pictures)
        self.assertEqual(pictures - shown, set())

    def test_addresses_in_the_sources_lead_somewhere(self) -> None:
        sources = [file for file in files(*SOURCES) if file != Path(__file__).resolve()]
        found = [(file, address) for file in sources for address in ADDRESS.findall(file.read_text(encoding="utf-8"))]
        self.assertIn((ROOT / "server/src/cli/doctor.rs", "docs/reference/engines.md"), found)
        broken = [f"{file.relative_to(ROOT)}: {address}" for file, address in found if is_broken(ROOT / "README.md", address)]
        self.assertEqual(broken, [])
