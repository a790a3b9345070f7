"""Proof that every house rule bites: small made-up trees, and how often one rule must hit each."""

import os
import subprocess
import tempfile

from checks import cpp
from checks import lint_test
from checks.results import count_cases
from checks.results import count_events
from checks.rules import RULES
from checks.tree import Tree

# Words that the rules refuse, put together so that this file passes them.
PROMISE = "TO" + "DO"
KILL = "pk" + "ill"
TAB = "\t"
BLANK = " "


def body(lines):
    """A function of that many lines, signature and closing brace included."""
    return "int F(int x) {\n" + "  ++x;\n" * (lines - 2) + "}\n"


def parts(number):
    """The folder src/a/b, with that many headers and a source for each."""
    return {f"src/a/b/c{n}.{suffix}": "" for n in range(number) for suffix in ("h", "cc")}


# (rule, findings expected, files)
FORM = [
    ("file-size", 0, {"src/core/a.cc": "\n" * 700, "tests/unit/a.cc": "\n" * 800}),
    ("file-size", 1, {"src/core/a.cc": "\n" * 701}),
    ("file-size", 3, {"tests/unit/a.cc": "\n" * 801, "tools/x": "#!/bin/sh\n" + "\n" * 801,
                      "bench/b.py": "\n" * 801}),
    ("function-size", 0, {"src/core/a.cc": body(70)}),
    ("function-size", 1, {"src/core/a.cc": body(71)}),
    ("function-size", 1, {"src/core/a.cc": "namespace a {\nclass B : public C {\n public:\n"
                          + body(71) + "};\n}  // namespace a\n"}),
    ("function-size", 1, {"tests/unit/a_test.cc": body(71).replace("int F(int x)", "TEST(A, B)")}),
    ("function-size", 1, {"src/core/a.cc": body(70).replace("int F(int x)",
                                                            "A::A(int x)\n    : b_(x), c_{x}")}),
    ("function-size", 1, {"tools/x.py": "def f():\n" + "    g()\n" * 70}),
    ("function-size", 1, {"tools/x": "#!/bin/bash\nf() {\n" + "  g\n" * 69 + "}\n"}),
    ("function-size", 0, {"src/core/a.cc": "constexpr int kTable[] = {\n" + "  1,\n" * 90
                          + "};\n"}),
    ("function-size", 0, {"src/core/a.h": "struct alignas(8) A {\n"
                          + "  int F() { return 1; }\n" * 90 + "};\n"}),
    ("line-length", 0, {"src/core/a.cc": "x" * 100 + "\n", "src/core/README.md": "x" * 300 + "\n"}),
    ("line-length", 1, {"src/core/a.cc": "x" * 101 + "\n"}),
    ("markdown-width", 0, {"README.md": "x" * 100 + "\n| " + "x" * 100 + " |\n\n    " + "x" * 100
                           + "\n\n    " + "x" * 100 + "\n\n```\n" + "x" * 101 + "\n```\n"
                           + "- [x](" + "x" * 100 + ")\nhttps://x.org/" + "x" * 100 + "\n",
                           "a.txt": "x" * 101}),
    ("markdown-width", 2, {"README.md": "x" * 101 + "\n", "src/A.md": "- x\n  " + "x" * 99}),
    ("markdown-width", 3, {"README.md": "x\n    " + "x" * 97 + "\n\n    code\n" + "x" * 101
                           + "\n```\ncode\n```\nhttps://x.org/ " + "x" * 100 + "\n"}),
    ("ascii", 0, {"src/core/a.cc": "// ->\n", "README.md": "\u00b5s\n"}),
    ("ascii", 2, {"src/core/a.cc": "// \u2192\n", "proto/a.proto": "// \u00b5s\n"}),
    ("whitespace", 0, {"src/core/a.cc": "int x;\n"}),
    ("whitespace", 3, {"src/core/a.cc": f"int x;{BLANK}\n{TAB}int y;\nint z;"}),
    ("pragma-once", 0, {"src/core/a.h": "// A.\n#pragma once\n"}),
    ("pragma-once", 1, {"src/core/a.h": "// #pragma once\n"}),
]

WORDS = [
    ("clock", 4, {"src/core/a.cc": "auto a = std::chrono::seconds(1);\nb = absl::Now();\n"
                  "c = time(nullptr);\nd = ::clock_gettime(CLOCK_REALTIME, &t);\n"}),
    ("clock", 0, {"src/core/a.cc": "// time(nullptr)\nx.time();\ne->time(3);\nF(\"absl::Now\");\n",
                  "src/runtime/loop/clock.cc": "time(nullptr);\n"}),
    ("random", 5, {"src/sim/a.cc": "rand();\nstd::random_device d;\nabsl::BitGen g;\n"
                   "std::mt19937_64 m;\nstd::uniform_int_distribution<int> u;\n"}),
    ("random", 0, {"src/sim/a.cc": "rng.random(3);\nint operand(int x);\n"}),
    ("hash-order", 2, {"src/core/a.h": "std::unordered_map<int, int> a;\n"
                       "absl::flat_hash_set<int> b;\n"}),
    ("hash-order", 0, {"src/base/lookup_map.h": "absl::flat_hash_map<int, int> a;\n",
                       "src/api/a.h": "absl::flat_hash_map<int, int> a;\n"}),
    ("hash-order", 0, {"src/base/lookup_map.h": "absl::flat_hash_set<int> a;\n"}),
    ("environment", 1, {"src/wire/a.cc": "std::getenv(name);\n"}),
    ("event-loop", 1, {"src/core/a.cc": "uv_timer_t t;\n"}),
    ("event-loop", 0, {"src/runtime/a.cc": "uv_timer_t t;\n"}),
    ("stdio-streams", 1, {"src/sim/a.cc": "std::cout << 1;\n"}),
    ("log", 3, {"src/core/a.cc": "LOG(INFO) << 1;\nVLOG(2) << 1;\n",
                "src/store/a.cc": "LOG_EVERY_N(INFO, 3) << 1;\n"}),
    ("log", 3, {f"src/{layer}/a.cc": "LOG(INFO) << 1;\n"
                for layer in ("member/keys", "runtime", "on_demand")}),
    ("log", 0, {"src/member/a.cc": "runtime::LogInfo(line);\n"}),
    ("log", 0, {"src/agent/a.cc": "LOG(INFO) << 1;\n", "src/core/a.cc": "CATALOG(1);\n"}),
    ("exit", 6, {"src/member/a.cc": "exit(1);\n::_exit(1);\nstd::_Exit(1);\nstd::quick_exit(1);\n"
                 "std::abort();\nstd::terminate();\n"}),
    ("exit", 0, {"src/member/a.cc": "host.exit();\nMUSTER_CHECK(x);  // abort()\n",
                 "src/agent/a.cc": "exit(1);\n"}),
    ("signals", 5, {"src/member/keys/a.cc": "std::signal(1, f);\nsigaction(1, &a, &b);\n"
                    "raise(1);\nkill(0, 1);\nuv_signal_t s;\n"}),
    ("signals", 0, {"src/member/a.cc": "ready.signal();\n", "src/agent/a.cc": "raise(1);\n"}),
    ("threads", 2, {"src/api/a.cc": "std::thread t;\nstd::async(f);\n"}),
    ("threads", 0, {"src/runtime/a.cc": "std::thread t;\n"}),
    ("locks", 3, {"src/agent/a.cc": "std::mutex m;\nstd::unique_lock l(m);\nabsl::Mutex n;\n"}),
    ("monotonic-clock", 2, {"src/runtime/loop.cc": "uv_hrtime();\n",
                            "src/agent/a.cc": "clock_gettime(CLOCK_MONOTONIC, &t);\n"}),
    ("monotonic-clock", 0, {"src/runtime/loop/clock.cc": "uv_hrtime();\n"}),
    ("using-namespace", 2, {"src/cli/a.cc": "using namespace std;\n",
                            "tests/unit/a_test.cc": "using namespace testing;\n"}),
    ("thread-pool", 1, {"src/runtime/a.cc": "uv_fs_statfs(loop, &fs, path, done);\n"}),
    ("endl", 1, {"bench/a.cc": "out << std::endl;\n"}),
    ("throw", 1, {"src/agent/a.cc": "throw 1;\n"}),
    ("assert", 1, {"src/core/a.cc": "assert(x);\n"}),
    ("assert", 0, {"src/core/a.cc": "static_assert(true);\nMUSTER_ASSERT(x);\n"}),
    ("sleep", 3, {"tests/e2e/a_test.cc": "std::this_thread::sleep_for(d);\nusleep(3);\n",
                  "src/runtime/a.cc": "sleep(1);\n"}),
    ("sleep", 0, {"tests/e2e/a_test.cc": "cluster.sleep(3);\n"}),
    ("kill-by-name", 2, {"tools/demo": f"#!/bin/sh\n{KILL} muster\n",
                         "tests/e2e/a.cc": f'system("{KILL} muster");\n'}),
    ("promises", 3, {"src/core/a.cc": f"// {PROMISE}: all\n",
                     "README.md": "It is not imple" "mented.\n",
                     "tests/unit/a_test.cc": "TEST(A, DISA" "BLED_B) {}\n"}),
    ("promises", 0, {"src/core/a.cc": "// It is implemented. xTO" "DOx\n"}),
]

LAYERS = [
    ("headers", 0, {"src/core/a.cc": '#include <vector>\n#include "absl/status/status.h"\n'
                    '#include "src/base/time.h"\n#include "src/core/b.h"\n'}),
    ("headers", 3, {"src/core/a.cc": '#include <chrono>\n#include <uv.h>\n'
                    '#include "absl/log/log.h"\n'}),
    ("headers", 1, {"src/wire/a.h": '#include "proto/gossip.pb.h"\n'}),
    ("headers", 0, {"src/wire/a.cc": '#include "proto/gossip.pb.h"\n// #include <uv.h>\n'}),
    ("headers", 1, {"src/sim/a.cc": '#include <glog/logging.h>\n'}),
    ("headers", 1, {"src/api/client/client.cc": '#include <curl/curl.h>\n',
                    "src/api/server.cc": '#include <curl/curl.h>\n'}),
    ("headers", 2, {"src/core/a.cc": '#include "b.h"\n', "src/novel/a.cc": "int x;\n"}),
    ("headers", 1, {"src/core/a.cc": '#include "tests/testing/fake.h"\n'}),
    ("headers", 0, {"src/member/a.cc": '#include <uv.h>\n#include <sys/stat.h>\n'
                    '#include "src/runtime/driver.h"\n',
                    "src/model/a.h": '#include "nlohmann/json.hpp"\n',
                    "src/agent/a.cc": '#include <csignal>\n#include "src/api/server.h"\n'}),
    ("headers", 5, {"src/member/keys/a.cc": '#include <glog/logging.h>\n#include <csignal>\n'
                    '#include <signal.h>\n#include <sys/signalfd.h>\n#include "src/api/a.h"\n'}),
    ("headers", 3, {"src/model/a.h": '#include <uv.h>\n#include <unistd.h>\n'
                    '#include "src/api/schema/a.h"\n'}),
    ("headers", 1, {"src/runtime/a.cc": '#include <glog/logging.h>\n#include <uv.h>\n'}),
    ("headers", 2, {"src/on_demand/a.cc": '#include <dlfcn.h>\n#include <string>\n'
                    '#include <uv.h>\n'}),
    ("headers", 3, {f"src/store/{folder}/a.cc": '#include <sqlite3.h>\n'
                    for folder in ("sqlite", "datastore", "disk", "journal")}),
    ("visibility", 0, {"src/core/BUILD.bazel": 'visibility = ["//src/api:__pkg__", "//tests/x"]'}),
    ("visibility", 1, {"src/core/BUILD.bazel": 'visibility = ["//visibility:public"]'}),
]

SCENARIO = 'muster_cc_test(\n    name = "s_test",\n    data = glob(["testdata/*.txt"]),\n)\n'

LINTED = {"tools/lint/BUILD.bazel": '    "//src/a:cc_files",\n', "src/a/BUILD.bazel": ""}

COMPLETENESS = [
    ("lint-inputs", 0, {**LINTED, "src/a/b.cc": "", "src/a/b/c.h": ""}),
    ("lint-inputs", 3, {**LINTED, "src/a/b/BUILD.bazel": "", "src/a/b/c.h": "", "src/d.c": "",
                        "src/a/b.cxx": ""}),
    ("lint-inputs", 1, {"tools/examples/BUILD.bazel": '"library/a.c"', **{
        f"tools/examples/library/{name}": "" for name in ("BUILD.bazel", "a.c", "b.c")}}),
    ("top-level", 0, {"src/a": "", "README.md": "", ".ci/run": ""}),
    ("top-level", 1, {"docs/a.md": ""}),
    ("folders", 0, {"src/core/a.cc": "", "src/core/README.md": "x"}),
    ("folders", 1, {"src/core/a.cc": "", "src/core/README.md": " \n"}),
    ("folders", 0, {**parts(12), "src/a/README.md": "`b/`", "src/a/b/BUILD.bazel": ""}),
    ("folders", 0, {**parts(1), "src/a/README.md": "[x](b/)"}),
    ("folders", 0, {**parts(1), "src/README.md": "`a/b`"}),
    ("folders", 0, {**parts(13), "src/a/b/README.md": "x"}),
    ("folders", 1, {**parts(13), "src/a/README.md": "`b/`"}),
    ("folders", 1, {**parts(12), "src/a/README.md": "`b/`", "src/a/b/c/d.py": ""}),
    ("folders", 1, {**parts(1), "src/a/README.md": "b, `bc/`", "src/README.md": "`a/b/`"}),
    ("folders", 1, {**parts(1), "src/a/README.md": "`b/`", "src/a/b/README.md": ""}),
    ("folders", 2, {"tests/unit/a_test.cc": "", "bench/README.md": "x\n", "bench/a.cc": "",
                    "src/api/README.md": "x\n" * 91}),
    ("assertions", 0, {"tests/unit/a_test.cc": "EXPECT_EQ(1, F());\n"}),
    ("assertions", 1, {"tests/unit/a_test.cc": "F();  // EXPECT_EQ\n"}),
    ("scenarios", 0, {"tests/scenario/BUILD.bazel": SCENARIO,
                      "tests/scenario/testdata/a.txt": "join 2\n----\nn2 alive\n"}),
    ("scenarios", 3, {"tests/scenario/BUILD.bazel": SCENARIO,
                      "tests/scenario/testdata/a.txt": " \n",
                      "tests/scenario/testdata/b.txt": "join 2\n----\n",
                      "tests/scenario/testdata/c.story": "join 2\n----\nn2 alive\n"}),
    ("error-texts", 0, {"src/cli/a.cc": 'if (error.Is(errors::kBusy) || path.find("a b")) {}\n',
                        "src/base/older_errors.cc": 'message.find("; ");\n',
                        "tests/a_test.cc": 'status.message().find("full");\n'}),
    ("error-texts", 6, {"src/cli/a.cc": 'absl::StrContains(answer.status().message(), "full");\n'
                                        'failure.remedy.starts_with("GET ");\n'
                                        "if (status.message() == strerror(EACCES)) {}\n"
                                        'if (failure.fact == "no answer") {}\n'
                                        'text.rfind("; ");\n'
                                        "last_error.ends_with(kWords);\n"}),
    ("error-codes", 0, {"src/base/error_codes.h": 'ErrorCode kBusy{"busy", Kind::kUnknown};\n',
                        "src/cli/a.cc": "errors::kBusy\n"}),
    ("error-codes", 2, {"src/base/error_codes.h": 'ErrorCode kBusy{"busy", Kind::kUnknown};\n'
                                                  'ErrorCode kFull{"busy", Kind::kUnknown};\n'
                                                  'ErrorCode kSlow{"slow", Kind::kUnknown};\n',
                        "src/cli/a.cc": "errors::kBusy errors::kFull\n"}),
]

TABLE = "| file | purpose |\n|---|---|\n"

PAGES = [
    ("folders", 0, {"README.md": "x\n" * 150}),
    ("folders", 1, {"README.md": "x\n" * 151}),
    ("links", 0, {"a/b.md": "# A `b`: c-d\n# E\n# E\n[x](../c) [x](#a-b-c-d) ![x](../c/d.png)\n"
                  "[x](b.md#e-1) [x](https://x.org/y) `[x](y)`\n```\n[x](y)\n```\n",
                  "c/d.png": None}),
    ("links", 4, {"a/b.md": "[x\ny](c.md) [x](#f) [x](../c.md#g)\n\n[x]: d\n```\n# F\n```\n",
                  "c.md": "# H\n"}),
    ("links", 1, {"src/manual/a.md": "[x](b.md) [x](../c.md)", "src/manual/b.md": "",
                  "src/c.md": "[x](manual/a.md)"}),
    ("reachable", 0, {"README.md": "[x](a)", "a/README.md": "[x](b.md#c)", "a/b.md": ""}),
    ("reachable", 2, {"README.md": "`a.md`", "a.md": "[x](b.md)", "b.md": "[x](a.md)"}),
    ("reachable", 0, {"README.md": "[x](src/manual/README.md)",
                      "src/manual/README.md": "[x](a.md)", "src/manual/a.md": ""}),
    ("reachable", 1, {"README.md": "", "src/manual/README.md": ""}),
    ("reachable", 1, {"README.md": "[x](src/manual/README.md) [x](src/manual/b.md)",
                      "src/manual/README.md": "[x](a.md)", "src/manual/a.md": "",
                      "src/manual/b.md": ""}),
    ("table-files", 0, {"src/a/README.md": TABLE + "| `b`, `b.*`, `c/`, `KIND_test.cc` | `e` |\n"
                        "| `f.db` | `src/a/b.h`, `and/or`, `/etc/g` |\n\n`h.cc`\n",
                        "src/a/b.h": 'Open("f.db");', "src/a/c/d": "", "src/a/e_test.cc": ""}),
    ("table-files", 5, {"src/a/README.md": TABLE + "| `c`, `c.*`, `d/` | `b.cc`, `src/b` |\n",
                        "src/a/b.h": 'Say("c");', "src/c.h": ""}),
    ("table-files", 1, {"src/manual/a.md": TABLE + "| `keys`, `peers`, `muster_*.deb` | `a.js` |",
                        "src/a.cc": 'Open("keys");'}),
    ("named-pages", 0, {"src/a/b.h": '// README.md, "C\n// d"; src/E.md; E.md\nF("g.md");\n',
                        "src/a/README.md": "## C d\n", "src/E.md": ""}),
    ("named-pages", 3, {"src/a/b.h": '// (README.md, "C"), D.md\n', "src/a/README.md": "C\n",
                        "tools/e.py": '"' * 3 + "See\nsrc/f.md." + '"' * 3}),
]

GOOD_CASE = '<testcase name="A" status="run" result="completed" classname="S"/>'
BAD_CASE = '<testcase name="B" status="run" classname="S"><failure message="no"/></testcase>'
SKIPPED = '<testcase name="C" status="run" result="skipped" classname="S"><skipped/></testcase>'

# (what happened, status, cases in test.xml, passed and failed cases)
RESULTS = [
    ("all pass", "PASSED", GOOD_CASE * 3, (3, 0)),
    ("some fail", "FAILED", GOOD_CASE * 2 + BAD_CASE, (2, 1)),
    ("a leak after the last case", "FAILED", GOOD_CASE, (1, 1)),
    ("a crash without a report", "FAILED", None, (0, 1)),
    ("a report cut short", "TIMEOUT", GOOD_CASE + "<testcase", (0, 1)),
    ("no case at all", "PASSED", "", (0, 1)),
    ("a skipped case", "PASSED", GOOD_CASE + SKIPPED, (1, 1)),
]

# (what happened, exit code, events, failures)
EVENTS = [
    ("a build", 0, ['{"id":{"targetCompleted":{"label":"//a"}},"completed":{"success":true}}'], 0),
    ("a broken build", 1, ['{"id":{"targetCompleted":{"label":"//a"}},"completed":{}}'], 1),
    ("a broken package", 1,
     ['{"id":{"pattern":{"pattern":["//a"]}},"aborted":{"reason":"LOADING_FAILURE"}}'], 1),
    ("no word from bazel", 37, [], 1),
    ("a test without output", 3, ['{"id":{"testResult":{"label":"//a"}},"testResult":{}}'], 1),
]


def counting():
    """Whether results are counted as they should be."""
    for what, status, cases, expected in RESULTS:
        xml = None if cases is None else f"<testsuites><testsuite>{cases}</testsuite></testsuites>"
        count = count_cases("//a", status, xml)
        yield ("counting", expected, (count.passed, count.failed), what)
    for what, code, events, expected in EVENTS:
        yield ("counting", expected, count_events(events, code).failed, what)


def formatting():
    """clang-format refuses a badly laid out file and accepts a good one."""
    top = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    command = ["clang-format", f"--style=file:{top}/.clang-format", "--dry-run", "-Werror"]
    results = []
    with tempfile.TemporaryDirectory() as folder:
        for text, good in (("int  x ;\n", False), ("int x;\n", True)):
            path = os.path.join(folder, "a.cc")
            with open(path, "w") as opened:
                opened.write(text)
            code = subprocess.run([*command, path], stderr=subprocess.DEVNULL).returncode
            results.append(("clang-format", good, code == 0, text))
    return results


def run():
    """Yields the name of each case and its failure, which is empty if it has passed."""
    cases = FORM + WORDS + LAYERS + COMPLETENESS + PAGES
    results = [(rule, count, len(list(RULES[rule](Tree(files)))), files)
               for rule, count, files in cases]
    results += [*formatting(), *counting(), *lint_test.cases()]
    text = body(3) + "struct A {\n" + body(5) + "};\n"
    sizes = [size for _, size, _ in cpp.functions(text)]
    results.append(("reading functions", [3, 5], sizes, text))
    toothless = set(RULES) - {rule for rule, count, *_ in cases if count}
    results.append(("rules without a case that bites", set(), toothless, "the cases above"))
    for number, (rule, expected, found, where) in enumerate(results, 1):
        failure = f"self-test of {rule}: expected {expected}, found {found} in {where}"
        yield f"{number}: {rule}", "" if expected == found else failure
