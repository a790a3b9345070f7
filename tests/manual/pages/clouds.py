"""web-3 is a new host, so only the command can lead it to the others."""

import shlex
import tomllib

from reader import after

# Stand-ins for the tools of the clouds: each prints an address if its condition holds.
TOOLS = {
    "aws": 'echo "$*" | grep -q Values=running',
    "gcloud": '[ "$CLOUDSDK_CORE_DISABLE_FILE_LOGGING" = true ] && echo "$*" | grep -q =RUNNING',
    "az": '[ "$AZURE_CORE_COLLECT_TELEMETRY" = false ]',
    "kubectl": 'echo "$*" | grep -q phase=Running',
}


def prepare(page):
    page.web3.run("systemctl stop muster && rm -r /var/lib/muster")
    page.web1.expect("muster force-leave web-3 --prune")
    page.web3.run("systemctl start muster && muster members --expect 1")


@after("muster restart")
def it_has_joined(page):
    page.web1.expect("muster members --status alive", "web-3")


@after("aws ec2")
@after("gcloud compute")
@after("az login")
@after("kubectl get")
def the_shell_passes_on_filters_and_variables(page):
    for name, condition in TOOLS.items():
        page.web3.write(f"/opt/tools/{name}", f"#!/bin/sh\n{condition} && echo 10.0.1.11\n")
    command, = tomllib.loads(page.block.text)["join"]
    page.web3.run(f"chmod 755 /opt/tools/* && PATH=/opt/tools:$PATH "
                  f"muster join {shlex.quote(command)}")
