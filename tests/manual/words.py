"""Checks what cannot run: the words and flags of `muster`, and the syntax of a block."""

import ast
import functools
import json
import re
import subprocess
import tomllib

import blocks

# The program, and its arguments up to the end of the command.
CALL = re.compile(r"""(?<![\w./$-])(?:/usr/bin/|/usr/local/bin/|\./)?muster[ ]+
                      ((?:"[^"\n]*"|'[^'\n]*'|[^|;&)`#\n])*)""", re.VERBOSE)
# What stands before a word that can only be a program, and not the group, unit or image.
BEFORE_PROGRAM = re.compile(r"(?:^|[|;&(]|\$ |Exec\w+=)\s*(?:sudo +)?(?:[A-Z_]+=\S* +)*$")
WORD = re.compile(r"[a-z][a-z-]*")


@functools.cache
def help_of(program, *words):
    """The command that these words begin with, whether a word must follow, and its flags.

    Each flag tells whether it takes a value.
    """
    text = subprocess.run([program, *words, "--help"], stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    usage = re.search(r"^Usage: muster((?: [a-z][a-z-]*)*)( COMMAND)?", text, re.MULTILINE)
    if words and not usage:
        return help_of(program, *words[:-1])
    flags = {}
    for names, value in re.findall(r"^ {2,4}(-[\w-]+(?:, -[\w-]+)*)( \S)?", text, re.MULTILINE):
        flags.update(dict.fromkeys(names.split(", "), bool(value)))
    return (usage.group(1).split(), bool(usage.group(2)), flags) if usage else ([], True, {})


def wrong_in(program, arguments, is_program):
    """What is wrong with these arguments of `muster`, or None."""
    words = re.findall(r"""(?:"[^"]*"|'[^']*'|\S)+""", arguments)
    words = [word.strip("[],.") for word in words[:words.index("--") if "--" in words else None]]
    flags = help_of(program)[2]
    while words and words[0] in flags:
        del words[:1 + flags[words[0]]]
    named = []
    while len(named) < min(2, len(words)) and WORD.fullmatch(words[len(named)]):
        named.append(words[len(named)])
    command, is_group, own = help_of(program, *named)
    if not command and not is_program:
        return None
    if is_group and len(named) > len(command) and named != ["help"]:
        return f"there is no command 'muster {' '.join(named[:len(command) + 1])}'"
    if is_group and words[len(command):] and not words[len(command)].startswith("-"):
        return None  # as in `muster COMMAND --flag`
    for word in words:
        flag = re.match(r"--[a-z][\w-]*|-[a-zA-Z]", word)
        if flag and flag.group(0) not in {**flags, **own}:
            return f"'{' '.join(['muster', *command])}' has no flag {flag.group(0)}"
    return None


def calls(program, first_line, text, is_command):
    """The faults in each call of `muster`. Without `is_command`, the text can be anything."""
    lines = text.split("\n")
    for index, line in enumerate(lines):
        for following in lines[index + 1:]:
            if not line.endswith("\\"):
                break
            line = line[:-1] + following
        for call in CALL.finditer(re.sub(r"(?:^|\s)#.*", "", line)):
            before = line[:call.start()]
            is_program = bool(BEFORE_PROGRAM.search(before)) and (
                is_command or before.startswith(("$ ", "Exec")))
            wrong = call.start() < len(lines[index]) and wrong_in(program, call[1], is_program)
            if wrong:
                yield blocks.Fault(first_line + index, f"{wrong}: {call[0].strip()}")


PARSERS = {"json": json.loads, "python": ast.parse, "toml": tomllib.loads,
           "jsonl": lambda text: [json.loads(line) for line in text.splitlines()]}


def has_syntax(block):
    return block.language == "sh" or block.language in PARSERS


def syntax(block):
    """The faults in the syntax of a block."""
    said = blocks.syntax_error(block.text) if block.language == "sh" else ""
    try:
        PARSERS.get(block.language, str)(block.text)
    except (ValueError, SyntaxError) as error:
        said = str(error)
    if said:
        yield blocks.Fault(block.line, f"this is not valid {block.language}: {said.strip()}")
