"""MkDocs hooks that give the site its own search."""

import shutil
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.pages import Page

# These pages name most subjects briefly, so a guide with the same words comes first.
BOOSTS = {"docs/commands.md": 0.85, "docs/python-reference.md": 0.85, "docs/settings.md": 0.85, "docs/README.md": 0.7,
          "docs/benchmarks.md": 0.7, "CONTRIBUTING.md": 0.5}


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    if boost := BOOSTS.get(page.file.src_uri):
        page.meta["search"] = {"boost": boost}
    return markdown


def on_post_build(config: MkDocsConfig) -> None:
    """The theme has no setting for another worker, so its file is replaced."""
    (worker,) = Path(config.site_dir).glob("assets/javascripts/workers/search.*.min.js")
    shutil.copyfile(Path(__file__).with_name("search.js"), worker)
