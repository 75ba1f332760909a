"""MkDocs hooks that build the site from the pages as they are in the source tree.

The site has the tree's layout, with README.md as its first page, so no link needs rewriting. A file outside docs/ is in
the site if a page links to it.
"""

import posixpath
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from markdown_text import anchor
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

INDEX = "docs/README.md"
INTERNALS = "docs/internals/"
LINK = re.compile(r"\]\(([^)#:\s]+)[)#]")
PICTURES = (".png", ".svg")


def source_root(config: MkDocsConfig) -> Path:
    return Path(config.docs_dir).parent


def resolved(page: str, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def navigation(index: str) -> list[Any]:
    """Each heading of the index is a section, and so is each table below it whose first column is not titled "Page"."""
    sections: list[Any] = [{"Overview": "README.md"}, {"Contents": INDEX}]
    section: list[Any] = []
    pages = section
    for line in index.splitlines():
        if heading := re.match(r"## (.*)", line):
            section = pages = []
            sections.append({heading[1]: section})
        elif row := re.match(r"\| \[(.*?)\]\((.*?)\)", line):
            pages.append({row[1]: resolved(INDEX, row[2])})
        elif (title := re.match(r"\| (.*?) \|", line)) and title[1] != "Page":
            pages = []
            section.append({title[1]: pages})
    return sections


def linked_files(root: Path) -> list[str]:
    """The manual, and all that its links lead to. MkDocs reports those that lead nowhere."""
    found = ["README.md", *sorted(f"docs/{page.name}" for page in (root / "docs").glob("*.md"))]
    for name in found:  # which grows
        for link in LINK.findall((root / name).read_text(encoding="utf-8")) if name.endswith(".md") else []:
            target = resolved(name, link)
            if target not in found and not target.startswith(("../", "/")) and (root / target).is_file():
                found.append(target)
    return found


def with_wide_lists(markdown: str) -> Iterator[str]:
    """MkDocs wants an item's contents indented by four spaces, and a blank line after an item of several paragraphs."""
    items: list[int] = []  # the columns at which the text of the enclosing items begins
    in_code = after_blank = False
    for line in markdown.splitlines():
        text = line.lstrip(" ")
        if not text:
            after_blank = True
            yield line
            continue
        indent = len(line) - len(text)
        items = [column for column in items if column <= indent]
        marker = None if in_code else re.match(r"(?:[-*]|\d+\.) ", text)
        if marker and after_blank:
            after_blank = False
            yield ""
        yield " " * (4 * len(items) + indent - max(items, default=0)) + text
        if marker:
            items.append(indent + marker.end())
        in_code ^= text.startswith("```")


def on_config(config: MkDocsConfig) -> None:
    config.nav = navigation((source_root(config) / INDEX).read_text(encoding="utf-8"))
    config.mdx_configs["toc"]["slugify"] = lambda heading, _: anchor(heading)


def on_files(files: Files, config: MkDocsConfig) -> Files:
    root = source_root(config)
    site = Files(file for file in files if file.src_dir != config.docs_dir)  # the theme's
    for name in ("site.css", "site.js"):
        site.append(File.generated(config, name, abs_src_path=str(Path(__file__).with_name(name))))
    for name in linked_files(root):
        # A page of the manual that the index leaves out fails the build.
        in_manual = name.startswith("docs/") and not name.startswith(INTERNALS)
        inclusion = InclusionLevel.INCLUDED if in_manual else InclusionLevel.NOT_IN_NAV
        file = File.generated(config, name, abs_src_path=str(root / name), inclusion=inclusion)
        if not name.endswith((".md", *PICTURES)):
            file.dest_uri += ".txt"  # so that a browser shows it
        site.append(file)
    return site


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    name = page.file.src_uri
    if name in ("CHANGELOG.md", f"{INTERNALS}rules.md"):  # they mention nearly everything
        page.meta["search"] = {"boost": 0.2}
    elif name.startswith(INTERNALS):
        page.meta["search"] = {"boost": 0.5}
    elif "/" in name and not name.startswith("docs/"):
        page.meta["search"] = {"exclude": True}
    return "\n".join(with_wide_lists(markdown))
