"""Runs the suites of .ci/suites.toml. `main` has the command line."""


class DriverError(Exception):
    """A problem of the table, the arguments or the machine, as opposed to a suite that fails."""
