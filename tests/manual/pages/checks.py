"""The checks work on servers as Debian ships them, fail without them, and leave no errors there."""

from reader import after

PACKAGES = ["postgresql", "redis-server"]


@after("service=shop>=1")
def the_certificate_is_verified(page):
    page.web1.expect("cat /var/log/nginx/access.log", '"GET /health HTTP/1.1" 204')
    page.web1.run("cp /etc/ssl/certs/ca-certificates.crt /etc/nginx/shop.crt")
    page.web2.expect("muster services shop -o wide", "the certificate is from an unknown CA")


@after("service=redis>=1")
def the_commands_follow_their_servers(page):
    page.web1.run("! grep FATAL /var/log/postgresql/*.log")
    page.web1.run("systemctl stop postgresql redis-server")
    page.web2.expect("muster services postgresql -o wide", "exit code 2")
    page.web2.expect("muster services redis -o wide", "exit code 1")
    page.web1.expect("muster why postgresql", "no response")
    page.web2.expect("muster why postgresql", "it leaves its host only if encryption is on")
