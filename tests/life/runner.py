"""Runs the tests of a folder, each with a rack of its own. Ends with "N passed, N failed"."""

import concurrent.futures
import glob
import importlib
import inspect
import os
import sys
import traceback

import hosts
import rack
import releases

AT_ONCE = 6
RELEASED = "--released"  # runs the tests that have a parameter `first_release`, and no others


def run(test, program, released):
    """Whether it passes, and what it has to say."""
    with rack.Rack(program) as own:
        try:
            test(own, *released)
        except Exception:
            return False, "\n".join([*own.diary, traceback.format_exc(), own.logs()])
        return True, "\n".join(own.diary)


def main(script, variables=dict):
    """`variables()` is called while the machine's network is there. The tests get its result."""
    folder, arguments = os.path.dirname(os.path.abspath(script)), sys.argv[1:]
    if arguments[:1] != ["--inside"]:
        program = os.environ.get("MUSTER_PROGRAM") or releases.build(folder)
        first = releases.program(releases.COMMITS[1]) if RELEASED in arguments else ""
        command = [*hosts.OWN_NETWORK, os.path.abspath(script), "--inside", program, first,
                   *(word for word in arguments if word != RELEASED)]
        os.execvpe(command[0], command, {"PATH": os.environ["PATH"], **variables()})
    program, words = rack.prepare(arguments[1]), arguments[3:] or [""]
    released = [arguments[2]] if arguments[2] else []
    tests = [test for file in sorted(glob.glob("*_test.py", root_dir=folder))
             for name, test in vars(importlib.import_module(file[:-3])).items()
             if name.startswith("test_") and any(word in name for word in words)
             and ("first_release" in inspect.signature(test).parameters) == bool(released)]
    passed = 0
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        results = pool.map(lambda each: run(each, program, released), tests)
        for test, (is_ok, text) in zip(tests, results):
            print(f"{'ok' if is_ok else 'FAILED'} {test.__name__}\n{text}".strip(), flush=True)
            passed += is_ok
    print(f"{passed} passed, {len(tests) - passed} failed")
    return 0 if 0 < passed == len(tests) else 1
