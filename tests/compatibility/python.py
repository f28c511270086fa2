"""Prints what the Python back-end package has lost since a release: names, methods, parameters and keys of TypedDicts.

python.py RELEASED_FOLDER CURRENT_FOLDER     each holds the package tertulia_backend
"""

import importlib
import inspect
import sys
import typing
from collections.abc import Iterator

PACKAGE = "tertulia_backend"


def promises(name: str, value: object) -> Iterator[str]:
    yield f"{name} exists"
    if typing.is_typeddict(value):
        yield from (f"{name} has the key {key}" for key in value.__annotations__)
        yield from (f"{name} always has the key {key}" for key in value.__required_keys__)
    elif inspect.isclass(value):
        yield from (f"{name} is a {base.__name__}" for base in value.__mro__[1:] if not base.__name__.startswith("_"))
        for field in getattr(value, "__dataclass_fields__", ()):
            yield f"{name}.{field} exists"
        for member, function in inspect.getmembers(value, lambda it: inspect.isfunction(it) or type(it) is property):
            if member == "__init__" or not member.startswith("_"):
                yield from promises(f"{name}.{member}", function)
    elif inspect.isfunction(value):
        for position, parameter in enumerate(inspect.signature(value).parameters.values()):
            yield f"{name} takes {parameter.name}"
            if parameter.kind <= parameter.POSITIONAL_OR_KEYWORD:
                yield f"{name} takes {parameter.name} at position {position}"
            if parameter.default is not parameter.empty:
                yield f"{name} has a default for {parameter.name}"


def surface(folder: str) -> set[str]:
    sys.path.insert(0, folder)
    package, types = importlib.import_module(PACKAGE), importlib.import_module(f"{PACKAGE}.types")
    assert package.__file__.startswith(folder), f"{folder} has no package {PACKAGE}"
    sys.path.pop(0)
    for module in [name for name in sys.modules if name.split(".")[0] == PACKAGE]:
        del sys.modules[module]
    exported = {name: getattr(package, name) for name in package.__all__}
    for name, value in vars(types).items():
        if not name.startswith("_") and not inspect.ismodule(value) and getattr(typing, name, None) is not value:
            exported[f"types.{name}"] = value
    return {promise for name, value in exported.items() for promise in promises(name, value)}


if __name__ == "__main__":
    released, current = map(surface, sys.argv[1:])
    for promise in sorted(released - current):
        print(f"no longer true: {promise}")
