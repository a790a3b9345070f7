"""Other hosts see each service as it is registered, drained and deregistered."""

from reader import after

WARNINGS = ["no other instance of (docs|front) is up"]  # each has one instance


def prepare(page):
    page.web2.run("systemd-run muster run --service web:8080 -- python3 -m http.server 8080")
    page.web1.expect("muster services web --status up --expect 1")


@after("muster services web -o address")
def the_instance_is_found(page):
    assert "10.0.1.12:8080" in page.output.splitlines(), page.output


@after("--service docs:8081")
def other_hosts_reach_it(page):
    address = page.web2.expect("muster services docs --tag v=2 -o address", "10.0.1.11:8081")
    page.web2.expect(f"curl -fsS http://{address}/", "copyright")


@after("/v1/services/cache:6379")
def the_api_has_registered_it(page):
    assert '"service":"cache"' in page.output, page.output


@after("deregister cache:6379")
def an_instance_that_was_never_up_is_retired(page):
    assert "cache is retired" in page.output, page.output


@after("--reason 'new disk'")
def all_hosts_see_the_maintenance(page):
    page.web2.expect("muster services front --status draining -o wide", "new disk")


@after("--service shop:8082")
def other_hosts_reach_it_at_its_own_address(page):
    address = page.web2.expect("muster services shop -o address", "10.0.1.51:8082")
    page.web2.expect(f"curl -fsS http://{address}/", "copyright")
