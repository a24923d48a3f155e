"""Runs and reports the checks of the scripts in this folder: one line per check, and a last line with the counts.

A check is a function that passes if it returns and fails if it raises. Its return value, if any, is added to its line.
"""

import sys
import time
import traceback

passed = failed = 0


def check(what, body):
    """Runs one check and returns its result, or None if it fails. A failure does not stop later checks."""
    global passed, failed
    began = time.monotonic()
    try:
        found = body()
    except Exception:
        failed += 1
        print(f"FAILED: {what}\n{traceback.format_exc()}", flush=True)
        return None
    passed += 1
    said = f" ({found})" if isinstance(found, str) else ""
    print(f"ok: {what}{said} [{time.monotonic() - began:.1f} s]", flush=True)
    return found


def equal(found, wanted, what="value"):
    """Fails if the two differ."""
    if found != wanted:
        raise AssertionError(f"{what} is {found!r}, and should be {wanted!r}")


def until(what, condition, seconds=60):
    """Waits until the condition returns a true value, and returns that value. Fails after `seconds`."""
    end = time.monotonic() + seconds
    while True:
        found = condition()
        if found:
            return found
        if time.monotonic() > end:
            raise AssertionError(f"not within {seconds} s: {what}")
        time.sleep(0.1)


def finish():
    """Exits the script, with status 1 if a check failed."""
    print(f"{passed} passed, {failed} failed", flush=True)
    sys.exit(1 if failed else 0)
