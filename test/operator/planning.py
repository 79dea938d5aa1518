"""Turns a seed into a sequence of steps, with Hypothesis's stateful testing.

The state machine runs on a model, and the steps are then run on real engines. Hypothesis starts with trivial
examples, and repeats one that fails; on real engines each would cost minutes. A sequence therefore depends only on
its seed, the number of steps, the actions and the version of Hypothesis, and never on what drover did.
"""

from dataclasses import dataclass, field

import hypothesis
from hypothesis import stateful, strategies

CANDIDATES = 40  # the number of sequences from which the most varied one is taken


@dataclass
class Model:
    """What is known before the run. An action's parameters are drawn from it."""

    tools: dict = field(default_factory=dict)  # of the installed applications, by name
    lost: int | None = None
    drained: int | None = None


@dataclass(frozen=True)
class Action:
    name: str
    perform: object
    weight: int
    choices: dict
    effect: object

    def is_possible(self, model):
        return all(choose(model) for choose in self.choices.values())


@dataclass(frozen=True)
class Step:
    action: Action
    arguments: dict

    def __str__(self):
        return " ".join([self.action.name, *(f"{key}={value}" for key, value in self.arguments.items())])


def action(weight=1, effect=lambda model, **_: None, **choices):
    """Makes an Action of a function that takes the World and the parameters in `choices`.

    Each of `choices` returns the possible values for a Model, and the action is not drawn while one has none.
    `effect` takes the Model and the same parameters, and records what later choices depend on.
    """
    return lambda perform: Action(perform.__name__.replace("_", "-"), perform, weight, choices, effect)


def rule_of(action, name):
    def draw_step(machine, data):
        arguments = {key: data.draw(strategies.sampled_from(choose(machine.model)))
                     for key, choose in action.choices.items()}
        action.effect(machine.model, **arguments)
        machine.steps.append(Step(action, arguments))

    draw_step.__name__ = name
    rule = stateful.rule(data=strategies.data())(draw_step)
    return stateful.precondition(lambda machine: action.is_possible(machine.model))(rule)


def generate(actions, seed, length):
    sequences = []

    class Operator(stateful.RuleBasedStateMachine):
        def __init__(self):
            super().__init__()
            self.model = Model()
            self.steps = []
            sequences.append(self.steps)

    # Hypothesis draws rules uniformly, so an action has as many rules as its weight.
    for each in actions:
        for copy in range(each.weight):
            name = f"{each.perform.__name__}_{copy}"
            setattr(Operator, name, rule_of(each, name))
    settings = hypothesis.settings(
        max_examples=CANDIDATES, stateful_step_count=length, phases=[hypothesis.Phase.generate],
        database=None, deadline=None, suppress_health_check=hypothesis.HealthCheck.all())
    stateful.run_state_machine_as_test(hypothesis.seed(seed)(Operator), settings=settings)
    return max(sequences, key=lambda steps: (len(steps), len({each.action.name for each in steps}),
                                             len(set(map(str, steps)))))


def parse(actions, text):
    """Returns the steps of the lines `step ACTION KEY=VALUE...`. Raises ValueError for a step that is not possible."""
    by_name = {each.name: each for each in actions}
    model, steps = Model(), []
    for line in text.splitlines():
        if not line.startswith("step "):
            continue
        name, *words = line.split()[1:] or [""]
        if name not in by_name:
            raise ValueError(f"{line}: unknown action; use one of {', '.join(by_name)}")
        given = dict(word.partition("=")[::2] for word in words)
        if given.keys() != by_name[name].choices.keys():
            raise ValueError(f"{line}: the parameters must be {', '.join(by_name[name].choices)}")
        arguments = {}
        for key, choose in by_name[name].choices.items():
            possible = {str(value): value for value in choose(model)}
            if given[key] not in possible:
                raise ValueError(f"{line}: at this step, {key} must be one of: {', '.join(possible)}")
            arguments[key] = possible[given[key]]
        by_name[name].effect(model, **arguments)
        steps.append(Step(by_name[name], arguments))
    if not steps:
        raise ValueError("no line starts with `step`")
    return steps
