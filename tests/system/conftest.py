"""What all system tests share: their selection, their network, and the reports of failures."""

import os
import tempfile
from pathlib import Path

import pytest

from tests.harness import agents
from tests.harness import networks
from tests.harness import rack

IS_SANITIZED = "TEST_SANITIZED" in os.environ


def is_selected(item):
    if issubclass(item.cls, rack.ReleasedTest) != ("LAST_RELEASE" in os.environ):
        return False
    if IS_SANITIZED and item.get_closest_marker("unsanitized"):
        return False
    name = f"{item.module.__name__}.{item.cls.__name__}.{item.name}"
    return os.environ.get("TESTBRIDGE_TEST_ONLY", "") in name  # Bazel's --test_filter


def pytest_collection_modifyitems(config, items):
    config.hook.pytest_deselected(items=[item for item in items if not is_selected(item)])
    items[:] = filter(is_selected, items)


@pytest.fixture(autouse=True)
def own_network():
    if networks.IS_ISOLATED in os.environ:
        networks.enter_own_network()
    agents.REPORTED.forget_closed()


@pytest.fixture(autouse=IS_SANITIZED)
def sanitizer_reports(monkeypatch):
    """Collects the reports of all processes, even of those whose output no test reads."""
    with tempfile.TemporaryDirectory(prefix="muster-reports-") as folder:
        os.chmod(folder, 0o1777)
        for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
            monkeypatch.setenv(name, f"{os.environ.get(name, '')}:log_path={folder}/report")
        yield
        for report in Path(folder).iterdir():
            agents.check_for_crash(report.name, None, report.read_text(errors="replace"))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    report = (yield).get_result()
    if report.failed and hasattr(report.longrepr, "addsection"):
        report.longrepr.addsection("end of each host's log", agents.REPORTED.logs())
