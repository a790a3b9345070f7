"""Copies the manual and its example files into a package.

  manual.py FOLDER      writes FOLDER/manual and FOLDER/examples
"""

import pathlib
import re
import shutil
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
# The files of the balancers are taken from these pages, because tests/manual runs those.
BALANCER_PAGES = ("tutorial-nginx.md", "load-balancers.md")
BALANCER_FILE = re.compile(
    r"^```\w+ (file|add)=/etc/(\S*(?:nginx|haproxy|feeds/web)\S*)[^\n]*\n(.*?)^```",
    re.MULTILINE | re.DOTALL)


def main(folder: pathlib.Path) -> None:
    shutil.copytree(TOP / "src/manual", folder / "manual", copy_function=shutil.copyfile)
    monitoring = folder / "examples/monitoring"
    monitoring.mkdir(parents=True)
    for name in ("alerts.yml", "dashboard.json"):
        shutil.copyfile(TOP / "tools/examples/monitoring" / name, monitoring / name)
    adapter = folder / "examples/serf/serf-handler"
    adapter.parent.mkdir()
    shutil.copyfile(TOP / "tools/examples/serf/serf-handler", adapter)
    adapter.chmod(0o755)
    for page in BALANCER_PAGES:
        write_balancer_files(page, folder / "examples/balancer")


def write_balancer_files(page: str, folder: pathlib.Path) -> None:
    markdown = (TOP / "src/manual" / page).read_text(encoding="utf-8")
    for how, name, text in BALANCER_FILE.findall(markdown):
        path = folder / (name if how == "file" else f"{name}.append")
        path.parent.mkdir(parents=True, exist_ok=True)
        verb = "Copy this to" if how == "file" else "Append this to"
        path.write_text(f"# {verb} /etc/{name}. For all steps, see {page} in the manual.\n{text}",
                        encoding="utf-8")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
