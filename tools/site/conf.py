"""The Sphinx configuration of the HTML manual. `build` runs it."""

import gc
import re
from typing import Any

from pygments.lexers.special import TextLexer

# Sphinx keeps most of its objects, so collecting garbage only costs time.
gc.disable()

project = "Muster"
root_doc = "README"
extensions = ["myst_parser", "sphinx_copybutton"]
myst_heading_anchors = 4
# Quotes and dashes in the text must stay as they are typed into a shell.
smartquotes = False
# Some examples are excerpts, which a lexer rejects.
suppress_warnings = ["misc.highlighting_failure"]

html_title = "Muster manual"
html_theme = "furo"
templates_path = ["templates"]
html_static_path = ["manual.css"]
html_css_files = ["manual.css"]
html_copy_source = False
html_use_index = False
html_show_copyright = False
html_show_sphinx = False
# The excerpts need fetch(), which browsers block for file:// URLs.
html_show_search_summary = False


def add_sidebar(_app: Any, name: str, source: list[str]) -> None:
    """Each section of the index becomes a group of the sidebar."""
    if name != root_doc:
        return
    for title, text in re.findall(r"^## (.*?)\n(.*?)(?=^## |\Z)", source[0], re.M | re.S):
        pages = "\n".join(re.findall(r"^(?:-|\d+\.) \[[^]]*\]\(([\w-]+)\.md\)", text, re.M))
        if pages:
            source[0] += f"\n```{{toctree}}\n:hidden:\n:caption: {title}\n\n{pages}\n```\n"


def drop_unused_scripts(_app: Any, _page: str, _template: str, context: dict[str, Any],
                        _tree: Any) -> None:
    """Sphinx 5 loads jQuery and Underscore only for extensions."""
    context["script_files"] = [
        script for script in context["script_files"]
        if not re.search("jquery|underscore|frameworks_compat", str(script.filename))]


def setup(app: Any) -> None:
    app.connect("source-read", add_sidebar)
    app.connect("html-page-context", drop_unused_scripts)
    for language in ("haproxy", "jsonl"):
        app.add_lexer(language, TextLexer)
