"""Commands that need the sources and Bazel. The hosts have neither, so they run on this machine."""

import os
import shlex
import tempfile

import hosts

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

# Bazel builds as usual, but writes its last step, the start of the program, into a script.
WRITE_SCRIPT = 'bazel() {{ command bazel "$1" --script_path={path} "${{@:2}}"; }}\n'


def run(command):
    """Runs a shell command at the top of this checkout, and returns its output."""
    return hosts.call("bash", "-c", command, cwd=TOP)


def for_host(command, host):
    """What to type on a host in place of this command. Only `bazel run` is replaced.

    Bazel cannot run in the host's network, because it reaches its server over loopback. So the host
    gets Bazel's script and the program, at the paths that they have here.
    """
    if not command.startswith("bazel run "):
        return command
    with tempfile.TemporaryDirectory(prefix="muster-run-") as folder:
        run(WRITE_SCRIPT.format(path=shlex.quote(f"{folder}/script")) + command)
        with open(f"{folder}/script", encoding="utf-8") as opened:
            script = opened.read()
    words = shlex.split(script, comments=True)
    runfiles = words[words.index("cd") + 1]
    program = runfiles.partition(".runfiles/")[0]
    if not host.run(f"ls {program} 2>/dev/null", check=False):
        host.run(f"umask 022 && mkdir -p {runfiles} && chmod o+x /root")
        host.copy_in(program, os.path.dirname(program))
        host.run(f"chmod 755 {program}")
    return f"bash -c {shlex.quote(script)}"
