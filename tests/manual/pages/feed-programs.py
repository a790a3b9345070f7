"""Both recipes produce the same file, with and without an instance that is up."""

from reader import after

REST = ("database 10.0.1.11:5432\n"
        "host web-1 10.0.1.11\nhost web-2 10.0.1.12\nhost web-3 10.0.1.13")


def register(page, service, status):
    page.web1.run("curl -fsS --unix-socket /run/muster/agent.sock -X PUT "
                  f"""http://muster/v1/services/{service} -d '{{"status": "{status}"}}'""")


def prepare(page):
    for service in "db:5433", "db:5432":
        register(page, service, "up")


def check_recipe(page):
    command = page.block.text.strip().splitlines()[-1]
    register(page, "web:80", "up")
    page.web1.expect(command, "server 10.0.1.11:80\n" + REST)
    register(page, "web:80", "down")
    page.web1.expect(command, "server 127.0.0.1:8503\n# 10.0.1.11:80 is down\n" + REST)
    return command


@after("exec:j2")
def jinja_renders_and_rejects_a_misspelled_field(page):
    command = check_recipe(page)
    page.web1.run("sed -i s/host.name/host.nmae/ /etc/muster/app.j2")
    page.web1.expect(f"! {command} 2>&1", "has no attribute 'nmae'")


@after("exec:jq")
def jq_renders(page):
    check_recipe(page)
