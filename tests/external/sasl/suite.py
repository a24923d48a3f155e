"""suite.py NAME COMMAND...: tests one client with SASL_SSL, against `odradek serve` and in the simulation.

For each `MECHANISM/VARIANT` in the variable CASES, a client writes RECORDS records of 100 kB, reads them back, and prints
`MECHANISM/VARIANT: ok` or its error. It then sleeps for STAY seconds. The variants are `right`, `wrong` (another password),
`tls-1.2`, and `untrusted` (the authority OTHER_CA in place of CA or TRUSTSTORE).
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "real-clients"))

from checks import check, equal, finish  # noqa: E402
from cluster import ODRADEK  # noqa: E402
from served import Served  # noqa: E402

NAME, COMMAND = sys.argv[1], sys.argv[2:]
PASSWORD = "not-a-real-one"
MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]
# A part of the line that each case must print.
EXPECTED = {
    **{f"{mechanism}/right": ": ok" for mechanism in MECHANISMS},
    "PLAIN/wrong": "Authentication failed: Invalid username or password",
    **{f"{it}/wrong": f"due to invalid credentials with SASL mechanism {it}" for it in MECHANISMS[1:]},
    "PLAIN/untrusted": "cert",
    # librdkafka has no setting for the version of TLS.
    **({} if NAME == "librdkafka" else {"SCRAM-SHA-512/tls-1.2": ": ok"}),
}
VARIABLES = {"CASES": " ".join(EXPECTED), "RECORDS": "20"}


def assert_results(output: str, log: str) -> None:
    """Checks the client's output, and that the brokers' log or the story explains each refused login."""
    for case, expected in EXPECTED.items():
        assert any(f"{case}: " in line and expected in line for line in output.splitlines()), f"{case}:\n{output}"
    unwrapped = " ".join(log.split())
    for mechanism in MECHANISMS:
        assert f"the login with SASL {mechanism} failed: wrong password for the user `billing`" in unwrapped, log
    assert PASSWORD not in log, log


def odradek(*arguments: str | Path) -> str:
    result = subprocess.run([ODRADEK, *arguments], capture_output=True, text=True, timeout=900, check=False)
    equal(result.returncode, 0, f"{result.stdout}{result.stderr}\nthe exit status")
    return result.stdout


def in_serve(work: Path) -> None:
    with Served("kafka", "--controller-port", "0", "--tls", "--user", f"billing:{PASSWORD}", "--topic", "payloads") as served:
        files = {"CA": served.ready["ca"], "TRUSTSTORE": served.ready["truststore"], "OTHER_CA": str(work / "other.pem")}
        variables = {**VARIABLES, **files, "BOOTSTRAP": served.ready["bootstrap"], "PASSWORD": PASSWORD, "STAY": "0"}
        result = subprocess.run(COMMAND, env={**os.environ, **variables}, capture_output=True, text=True, timeout=300, check=False)
        served.assert_passes_at_shutdown()
        served.errors.seek(0)
        assert_results(result.stdout + result.stderr, served.errors.read())


def scenario(work: Path) -> list[str]:
    """The arguments that give the scenario this client."""
    files = {"CA": "{ca}", "TRUSTSTORE": "{truststore}", "OTHER_CA": str(work / "other.pem")}
    variables = {**VARIABLES, **files, "BOOTSTRAP": "{bootstrap}", "PASSWORD": "{password:billing}", "STAY": "3600"}
    env = ", ".join(f"{name} = {json.dumps(value)}" for name, value in variables.items())
    command = json.dumps(COMMAND)
    return [str(work / "scenario.toml"), "--set", f"producer.client.command={command}", "--set", f"producer.client.env={{ {env} }}"]


def in_simulation(work: Path) -> None:
    story = odradek("run", *scenario(work), "--out", work / "run")
    assert_results(odradek("show", work / "run", "--kind", "ProgramPrinted"), story)
    assert PASSWORD not in odradek("show", work / "run", "--from", "0s", "--to", "1h")


with tempfile.TemporaryDirectory(prefix="odradek-sasl-") as folder:
    work = Path(folder)
    shutil.copy(HERE / "scenario.toml", work)
    with Served("kafka", "--brokers", "1", "--controller-port", "0", "--tls") as other:
        shutil.copy(other.ready["ca"], work / "other.pem")
    check(f"{NAME} with `serve`", lambda: in_serve(work))
    check(f"{NAME} in the simulation", lambda: in_simulation(work))
    check(f"{NAME} repeats its run", lambda: odradek("check", *scenario(work), "--seeds", "1..2").splitlines()[-1])
finish()
