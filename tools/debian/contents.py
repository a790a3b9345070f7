#!/usr/bin/env python3
"""Lists the Debian packages whose code is linked into the program, or into the library.

  contents.py LINKED VERSION ARCH FOLDER PACKAGE

PACKAGE is muster or libmuster0. LINKED is its file of //tools/debian:linked.
Writes into FOLDER:
  sbom.cdx.json   the packages with versions and licences, as CycloneDX
  copyright       our licence, and theirs, which they want to see in each copy
Prints their source packages, for the control field Static-Built-Using.
"""

import json
import os
import platform
import re
import runpy
import subprocess
import sys

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def contained(labels, kind):
    """The Debian packages of those libraries whose code ends up in the binary."""
    libraries = runpy.run_path(os.path.join(TOP, "tools/third_party/libraries.bzl"))["LIBRARIES"]
    names = {label.rpartition(":")[2] for label in labels if label.startswith("@")}
    linked = [libraries[name] for name in names - {"program"}]  # it is only a checksum
    linked = [library for library in linked if kind == "program" or not library.get("shared")]
    return sorted({package for library in linked if "archives" in library or "inline" in library
                   for package in library["packages"]})


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def licence_of(copyright_text):
    """The licence of most files, from a machine-readable copyright file."""
    paragraphs = re.split(r"\n\s*\n", copyright_text)
    for start in ("Files: *", "Format:", "Files:"):
        for paragraph in paragraphs:
            found = re.search(r"^License:[ \t]*(\S.*)$", paragraph, re.MULTILINE)
            if paragraph.lstrip().startswith(start) and found:
                return found.group(1).strip()
    return "see the file copyright"


def component(package, architecture):
    """A package for the SBOM, its copyright file, and its source package."""
    fields = ("${Architecture}\t${Package}\t${Version}\t${source:Package}\t${source:Version}\t"
              "${Homepage}\n")
    # It may be installed for several architectures.
    rows = [line.split("\t") for line in output(
        "dpkg-query", "-W", "-f", fields, package).splitlines()]
    rows = [row for row in rows if row[0] in (architecture, "all")]
    if not rows:
        sys.exit(f"contents.py: the package {package} is not installed for {architecture}")
    architecture, name, version, source, source_version, homepage = rows[0]
    system = platform.freedesktop_os_release()
    distribution = f"{system['ID']}-{system.get('VERSION_ID') or system.get('VERSION_CODENAME')}"
    with open(f"/usr/share/doc/{name}/copyright", encoding="utf-8") as opened:
        text = opened.read()
    entry = {
        "type": "library",
        "name": name,
        "version": version,
        "licenses": [{"license": {"name": licence_of(text)}}],
        "purl": f"pkg:deb/{system['ID']}/{name}@{version.replace('+', '%2B')}"
                f"?arch={architecture}&distro={distribution}"
                f"&upstream={source}@{source_version.replace('+', '%2B')}",
    }
    if homepage:
        entry["externalReferences"] = [{"type": "website", "url": homepage}]
    return entry, text, f"{source} (= {source_version})"


def main(linked, version, architecture, folder, name):
    kind = "program" if name == "muster" else "library"
    with open(linked, encoding="utf-8") as opened:
        packages = contained(opened.read().split(), kind)
    if not packages:
        sys.exit(f"contents.py: no library in {linked}")

    components, texts, sources = [], [], set()
    with open(os.path.join(TOP, "LICENSE"), encoding="utf-8") as opened:
        texts.append(opened.read())
    for package in packages:
        entry, text, source = component(package, architecture)
        sources.add(source)
        components.append(entry)
        texts.append(f"The {kind} contains code of the Debian package {package}:\n\n{text}")
    with open(os.path.join(folder, "copyright"), "w", encoding="utf-8") as opened:
        opened.write(("\n" + "-" * 80 + "\n\n").join(texts))
    sbom = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.4",
        "version": 1,
        "metadata": {"component": {"type": "application" if kind == "program" else kind,
                                   "name": name, "version": version,
                                   "licenses": [{"license": {"id": "MIT"}}]}},
        "components": components,
    }
    with open(os.path.join(folder, "sbom.cdx.json"), "w", encoding="utf-8") as opened:
        json.dump(sbom, opened, indent=2)
        opened.write("\n")
    print(", ".join(sorted(sources)))


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    main(*sys.argv[1:])
