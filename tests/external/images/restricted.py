#!/usr/bin/python3
"""restricted.py PROFILE COMMAND...: runs a command under a seccomp profile of Docker, as in a container without capabilities."""

import json
import os
import sys
from pathlib import Path

import seccomp

profile = json.loads(Path(sys.argv[1]).read_text())
calls = seccomp.SyscallFilter(seccomp.ERRNO(profile.get("defaultErrnoRet", 1)))
for rule in profile["syscalls"]:
    conditions = rule.get("includes") or {}
    if conditions.get("caps") or "amd64" not in conditions.get("arches", ["amd64"]):
        continue
    action = seccomp.ERRNO(rule["errnoRet"]) if "errnoRet" in rule else seccomp.ALLOW
    arguments = [
        seccomp.Arg(it["index"], getattr(seccomp, it["op"].removeprefix("SCMP_CMP_")), it["value"], it.get("valueTwo", 0))
        for it in rule.get("args") or []
    ]
    for name in rule["names"]:
        if seccomp.resolve_syscall(seccomp.Arch.NATIVE, name) >= 0:
            calls.add_rule(action, name, *arguments)
calls.load()
os.execvp(sys.argv[2], sys.argv[2:])
