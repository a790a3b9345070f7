"""The program does all that the page says, also across restarts of itself and its agent."""

import languages
from reader import after
from tests.harness import warning_lines

WARNINGS = warning_lines.ISOLATION  # the test stops both peers


@after("sudo ./app")
def the_program_has_started(page):
    languages.await_start(page.job("sudo ./app", page.web1))


def finish(page):
    languages.check(page, page.job("sudo ./app", page.web1), "sh -c 'exec ./app'")
