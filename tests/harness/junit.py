"""Reports the results of a script suite, for people and for Bazel."""

import os
import re
from collections.abc import Iterable
from xml.etree import ElementTree

# XML 1.0 cannot represent these characters, but the log of a failed test may contain them.
_ILLEGAL = re.compile("[\0-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")


def report(cases: Iterable[tuple[str, str]]) -> int:
    """Prints "N passed, N failed", and returns the exit code. A suite without cases has failed.

    Each case has a name and the text of its failure, which is empty if it passed. If Bazel or
    tools/test has set XML_OUTPUT_FILE, the cases are also written there as JUnit XML.
    """
    root = ElementTree.Element("testsuites")
    suite = ElementTree.SubElement(root, "testsuite")
    failed = 0
    for name, failure in cases:
        case = ElementTree.SubElement(suite, "testcase", name=_ILLEGAL.sub("?", name))
        if failure:
            failed += 1
            ElementTree.SubElement(case, "failure").text = _ILLEGAL.sub("?", failure)
    suite.attrib.update(name=os.environ.get("TEST_TARGET", "script"), tests=str(len(suite)),
                        failures=str(failed))
    if path := os.environ.get("XML_OUTPUT_FILE"):
        ElementTree.ElementTree(root).write(path, encoding="utf-8", xml_declaration=True)
    print(f"{len(suite) - failed} passed, {failed} failed", flush=True)
    return 0 if len(suite) and not failed else 1
