"""What a program that was built with libmuster relies on: exports, prototypes, layouts, names."""

import functools
import os
import re
import subprocess
import tempfile
from pathlib import Path

from facts import Facts

TARGET = "src/embed:libmuster.so.0"
TESTED = "TESTED_LIBRARY"  # the variable with the path of this version's library
HEADER = "src/embed/include/muster.h"
# The program allocates these, so their size is fixed. All other structs may grow at the end.
FIXED_SIZE = ("muster_error",)

# Prints a section, a tab and a fact on each line.
PRINTER = r"""
#include <muster.h>
#include <stdio.h>
#include <string.h>

#define FIELD(type, name) printf("structs\t%s.%s at %zu has %zu bytes\n", #type, #name, \
                                 offsetof(type, name), sizeof(((type *)0)->name));
#define SIZE(type) printf("structs\t%s has %zu bytes\n", #type, sizeof(type));
#define VALUE(name) printf("constants\t%s is %d\n", #name, name);

int main(void) {
#include "parts.h"
  muster_error error;
  const char *settings[] = {"name=a", "bind=127.0.0.1:0", "log-level=info", NULL};
  muster_node *node = muster_open(settings, &error);
  if (node == NULL) return fprintf(stderr, "%s\n", error.text), 1;
  for (const char *const *each = muster_counters(node); *each != NULL; ++each) {
    printf("counters\t%.*s\n", (int)strcspn(*each, "="), *each);
  }
  muster_send(node, "note", NULL, "", 0, 0, NULL);
  muster_leave(node, -1, NULL);
  for (const muster_event *e; (e = muster_next(node, -1));) printf("events\t%s\n", e->type);
  muster_close(node);

  /* The error for an unknown setting lists the known ones. */
  muster_open((const char *[]){"unknown=1", NULL}, &error);
  char *known = strtok(strstr(error.text, "name, "), "\n");
  for (char *name = strtok(known, ", "); name != NULL; name = strtok(NULL, ", ")) {
    printf("settings\t%s\n", name);
  }
}
"""


def _parts(header: str) -> str:
    """A call of the printer's macros for each field and each constant."""
    code = re.sub(r"/\*.*?\*/", "", header, flags=re.DOTALL)
    calls = [f"SIZE({name})" for name in FIXED_SIZE]
    for body, struct in re.findall(r"typedef struct \{(.*?)\} (\w+);", code, re.DOTALL):
        calls += [f"FIELD({struct}, {name})" for name in re.findall(r"(\w+)(?:\[\w+\])?[,;]", body)]
    for body in re.findall(r"enum \{(.*?)\}", code, re.DOTALL):
        calls += [f"VALUE({name})" for name in re.findall(r"(\w+)[^,]*", body)]
    return "\n".join(calls) + "\n"


@functools.cache
def of_library(library: str, source: Path) -> Facts:
    """`source`: the top of the source tree that `library` was built from."""
    header = source / HEADER
    with tempfile.TemporaryDirectory() as folder:
        def output_of(*command: str) -> str:
            return subprocess.check_output(command, cwd=folder, text=True, timeout=60)

        Path(folder, "libmuster.so.0").symlink_to(os.path.abspath(library))
        Path(folder, "printer.c").write_text(PRINTER)
        Path(folder, "parts.h").write_text(_parts(header.read_text()))
        output_of("gcc", f"-I{header.parent}", "-aux-info", "prototypes", "-o", "printer",
                  "printer.c", "libmuster.so.0", f"-Wl,-rpath,{folder}")
        prototypes = Path(folder, "prototypes").read_text()
        symbols = output_of("nm", "-D", "libmuster.so.0").replace("@@", "@")
        found = {
            "library soname": set(re.findall(r"SONAME +(\S+)",
                                             output_of("objdump", "-p", "libmuster.so.0"))),
            "library exports": set(re.findall(r" T (\S+)", symbols)),
            "library prototypes": set(re.findall(r"/muster\.h:.*\*/ extern (.*);", prototypes))}
        for line in output_of("./printer").splitlines():
            section, fact = line.split("\t")
            found.setdefault(f"library {section}", set()).add(fact)
    return found
