"""Defines the exceptions of the package."""


class OdradekError(Exception):
    """A cluster or a scenario could not be run, or a request could not be carried out. The message gives the reason."""

    __module__ = "odradek"


class BrokenPromise(AssertionError):
    """An oracle found a violation of one of the brokers' guarantees, or records could not be checked."""

    __module__ = "odradek"


class ScenarioFailed(AssertionError):
    """A scenario did not pass. The message has the verdict, and the command that repeats the run."""

    __module__ = "odradek"
