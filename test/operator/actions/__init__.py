"""The operator's actions. Every Action in a module of this package takes part."""

import importlib
import pkgutil

from planning import Action


def all_actions():
    modules = [importlib.import_module(f"{__name__}.{each.name}") for each in pkgutil.iter_modules(__path__)]
    found = [each for module in modules for each in vars(module).values() if isinstance(each, Action)]
    return sorted(found, key=lambda each: each.name)
