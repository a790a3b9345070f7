"""The generated pages of the manual."""

from collections.abc import Callable

import command_page
import error_page
import event_page
import metric_page
import setting_page
from sources import Sources

PAGES: dict[str, Callable[[Sources], str]] = {
    "command-reference.md": command_page.text,
    "settings.md": setting_page.text,
    "metrics.md": metric_page.text,
    "event-types.md": event_page.text,
    "errors.md": error_page.text,
}
