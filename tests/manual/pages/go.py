"""The program does all that the page says, also across a restart of its agent."""

import languages


def finish(page):
    languages.check(page, page.job("sudo ./app", page.web1))
