"""Prints docs/python.md. Griffe reads the package's signatures and docstrings, without importing it."""

import sys
from collections.abc import Iterator

import griffe

INTRODUCTION = """\
<!-- Generated from the docstrings in clients/python by make package-reference. DO NOT EDIT. -->
# Python API

This page describes everything that `wamp_service` and `wamp_service.testing` export. Times are in seconds.
[Write a service](services.md) introduces the package, and [Connect a client](clients.md) has its
settings."""

# The classes whose constructors are documented. Programs never construct the other classes themselves.
CONSTRUCTED = {"Service", "CallError", "CallOptions", "PublishOptions", "TestClient"}
LINE_LENGTH = 80


def code(text: str) -> str:
    return f"```python\n{text}\n```"


def bullet(label: str, text: str) -> str:
    return f"- {label}: {' '.join(text.split())}"


def docstring(member: griffe.Object) -> griffe.Docstring:
    if not member.docstring:
        sys.exit(f"{member.path} is public, and has no docstring")
    return member.docstring


def prose(member: griffe.Object) -> Iterator[str]:
    for section in docstring(member).parse("google", warnings=False):
        if isinstance(section, griffe.DocstringSectionText):
            yield section.value
        elif isinstance(section, griffe.DocstringSectionParameters):
            yield "\n".join(bullet(f"**`{entry.name}`**", entry.description) for entry in section.value)
        else:
            sys.exit(f"{member.path}: this script cannot print a section of the kind {section.kind.value}")


def default_of(parameter: griffe.Parameter, module: griffe.Module) -> str:
    """Returns the source text of a parameter's default. The name of a constant is replaced with its value."""
    if isinstance(parameter.default, griffe.ExprName):
        return str(module[parameter.default.name].value)
    return str(parameter.default)


def parameters(function: griffe.Function) -> Iterator[str]:
    kinds = griffe.ParameterKind
    previous = None
    for parameter in function.parameters:
        if parameter.name == "self":
            continue
        if previous is kinds.positional_only and parameter.kind is not previous:
            yield "/"
        if parameter.kind is kinds.keyword_only and previous not in (kinds.keyword_only, kinds.var_positional):
            yield "*"
        previous = parameter.kind
        declaration = f"{parameter.name}: {parameter.annotation}"
        if parameter.kind is kinds.var_positional:
            yield f"*{declaration}"
        elif parameter.kind is kinds.var_keyword:
            yield f"**{declaration}"
        elif parameter.default is None:
            yield declaration
        else:
            yield f"{declaration} = {default_of(parameter, function.module)}"


def signature(start: str, function: griffe.Function, end: str = "") -> str:
    line = f"{start}({', '.join(parameters(function))}){end}"
    if len(line) <= LINE_LENGTH:
        return code(line)
    lines = "".join(f"    {parameter},\n" for parameter in parameters(function))
    return code(f"{start}(\n{lines}){end}")


def describe_function(function: griffe.Function) -> Iterator[str]:
    # The package's own decorator fallback does not change how a program calls a method.
    decorators = "".join(f"@{each.value}\n" for each in function.decorators if str(each.value) != "fallback")
    keyword = "async def" if "async" in function.labels else "def"
    yield signature(f"{decorators}{keyword} {function.name}", function, f" -> {function.returns}")
    yield from prose(function)


def describe_attribute(attribute: griffe.Attribute | griffe.Function) -> str:
    annotation = f" (`{attribute.annotation}`)" if attribute.annotation else ""
    return bullet(f"**`{attribute.name}`**{annotation}", docstring(attribute).value)


def is_computed(function: griffe.Function) -> bool:
    """Reports whether a method is decorated with _Computed, the package's variant of property."""
    return any(str(decorator.value) == "_Computed" for decorator in function.decorators)


def describe_class(cls: griffe.Class) -> Iterator[str]:
    if cls.name in CONSTRUCTED:
        yield signature(cls.name, cls["__init__"])
    yield from prose(cls)
    attributes = []
    methods = []
    for name, member in cls.members.items():
        if name.startswith("_"):
            continue
        if isinstance(member, griffe.Function) and not is_computed(member):
            methods.append(member)
        else:
            attributes.append(describe_attribute(cls[name]))
    if attributes:
        yield "It has these attributes:"
        yield "\n".join(attributes)
    for method in methods:
        yield f"### {cls.name}.{method.name}"
        yield from describe_function(method)


def describe_reexport(package: griffe.Module, name: str) -> str:
    """Returns the text for one of Autobahn's classes, from the section Classes of the package's docstring."""
    for section in docstring(package).parse("google"):
        if isinstance(section, griffe.DocstringSectionClasses):
            for entry in section.value:
                if entry.name == name:
                    return entry.description
    sys.exit(f"the docstring of {package.name} does not describe {name}")


def describe(package: griffe.Module, path: str) -> Iterator[str]:
    member = package[path]
    yield f"## {member.name}"
    if member.is_alias and not member.target_path.startswith(package.name):
        yield describe_reexport(package, member.name)
        return
    if path.startswith("testing."):
        yield f"Import it from `{package.name}.testing`."
    target = member.final_target if member.is_alias else member
    if isinstance(target, griffe.Class):
        yield from describe_class(target)
    elif isinstance(target, griffe.Function):
        yield from describe_function(target)
    else:
        yield code(f"{target.name} = {target.value}")
        yield from prose(target)


def page(package: griffe.Module) -> Iterator[str]:
    paths = ["Service", "_sync.Sync"]  # Sync is not exported, but is the type of Service.sync
    paths += [str(name) for name in package.exports or [] if name != "Service"]
    paths += [f"testing.{name}" for name in package["testing"].exports]
    yield INTRODUCTION
    yield ",\n".join(f"[{package[path].name}](#{package[path].name.lower()})" for path in paths)
    for path in paths:
        yield from describe(package, path)


if __name__ == "__main__":
    loaded = griffe.load("wamp_service", search_paths=["clients/python"], allow_inspection=False)
    assert isinstance(loaded, griffe.Module)
    print("\n\n".join(page(loaded)))
