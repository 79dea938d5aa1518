"""The ways in which a step ends early."""


class Violation(Exception):
    """drover broke a promise. `kind` names the invariant."""

    def __init__(self, kind, message):
        super().__init__(f"{kind}: {message}")


class Skipped(Exception):
    """The step makes no sense in the cluster's present state, which the plan could not foresee."""
