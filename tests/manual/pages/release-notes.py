"""The steps for version 0.10.0 delete the stored secrets, and keep the retained values."""

from reader import after, before


@before("events.db")
def an_application_has_sent_secrets(page):
    page.web1.run("muster send feature on --key kept --retain --wait all")
    for host in page.hosts:
        host.run("muster send feathers-sync typed-by-the-user --wait all")
        host.expect("grep -r typed-by-the-user /var/lib/muster")


@after("events.db")
def the_secrets_are_gone_and_the_values_are_back(page):
    for host in page.hosts:
        host.expect("muster retained", "kept")
        host.run("muster send later --wait all --timeout 1m")
    for host in page.hosts:
        # The agent can rename a temporary file while grep runs.
        host.run('test -z "$(grep -r typed-by-the-user /var/lib/muster 2>&1'
                 ' | grep -v "[.]new: No such file")"')
