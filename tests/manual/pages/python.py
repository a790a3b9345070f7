"""The program does all that the page says, also across restarts of itself and its agent."""

import languages
from reader import after
from tests.harness import warning_lines

WARNINGS = warning_lines.ISOLATION  # the test stops both peers


@after("-u app.py")
def the_program_has_started(page):
    languages.await_start(page.job("-u app.py", page.web1))


def finish(page):
    languages.check(page, page.job("-u app.py", page.web1), "python3 -u app.py")
