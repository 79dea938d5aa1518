"""The values that the parameters of actions can take. Each function returns a list for a Model."""

from applications import APPLICATIONS
from world import HOSTS


def one_of(*values):
    return lambda model: list(values)


def installed(tool=None, where=lambda app: True):
    return lambda model: [name for name, each in model.tools.items()
                          if tool in (None, each) and where(APPLICATIONS[name])]


def protected(tool=None):
    return installed(tool, lambda app: app.is_protected)


def built_from(*sources):
    return installed("stack", lambda app: app.builds_from in sources)


def not_installed(model):
    return [name for name in APPLICATIONS if name not in model.tools]


def live_host(model):
    return [host for host in HOSTS if host != model.lost]


def active_host(model):
    return [host for host in live_host(model) if host != model.drained]


def host_of_whole_cluster(model):
    """Any host, but none while a host is lost or drained."""
    return [] if model.lost or model.drained else list(HOSTS)
