"""Converts and checks values by type annotations, with pydantic."""

import contextlib
import decimal
import functools
import inspect
import json
import typing
from collections.abc import Callable, Iterator
from types import ModuleType
from typing import Any

from ._errors import INVALID_ARGUMENT, CallError

Arguments = tuple[list[Any], dict[str, Any]]
# An error names at most this many fields.
_MAX_FIELDS = 5
# With a value of these types, returns is a keyword argument for the callee and not the option.
_DATA = (type(None), str, bytes, int, float, decimal.Decimal, list, tuple, dict)


class MismatchError(Exception):
    """A value does not fit its annotation. The text names the field."""


def require_pydantic(option: str) -> ModuleType:
    try:
        import pydantic
        from pydantic import TypeAdapter  # noqa: F401 (version 1 lacks it)
    except ImportError:
        raise ImportError(f"{option} needs pydantic 2: pip install 'wamp-service[pydantic]'") from None
    return pydantic


def take_converter(uri: str, keywords: dict[str, Any]) -> Callable[[Any], Any]:
    """Removes the option returns, and returns a function that converts a result to it or raises CallError."""
    if isinstance(keywords.get("returns"), _DATA):
        return lambda value: value
    annotation = keywords.pop("returns")
    try:
        adapter = _cached_adapter(annotation)
    except TypeError:  # the annotation is not hashable
        adapter = _cached_adapter.__wrapped__(annotation)

    def convert(value: Any) -> Any:
        try:
            return _validate(adapter, value, "result")
        except MismatchError as error:
            raise CallError(INVALID_ARGUMENT, [f"{uri}: {error}"]) from None

    return convert


@functools.lru_cache(256)
def _cached_adapter(annotation: Any) -> Any:
    return require_pydantic("returns").TypeAdapter(annotation)


class Parameters:
    """The parameters of a handler."""

    def __init__(self, uri: str, handler: Callable[..., Any]) -> None:
        pydantic = require_pydantic("validate")
        with _blaming(uri):
            self._signature = inspect.signature(handler, eval_str=True)
            annotations = {name: parameter.annotation for name, parameter in self._signature.parameters.items()}
            if inspect.isroutine(handler):  # also resolves list["Order"]
                annotations.update(typing.get_type_hints(handler, include_extras=True))
            self._adapters = {
                name: pydantic.TypeAdapter(annotations[name])
                for name in self._signature.parameters
                if annotations[name] is not inspect.Parameter.empty
            }

    def convert(self, args: list[Any], kwargs: dict[str, Any]) -> Arguments:
        """Returns the arguments with the types of their parameters, or raises MismatchError."""
        try:
            bound = self._signature.bind(*args, **kwargs)
        except TypeError as error:
            raise MismatchError(str(error)) from None
        for name, value in bound.arguments.items():
            adapter = self._adapters.get(name)
            if not adapter:
                continue
            kind = self._signature.parameters[name].kind
            if kind is inspect.Parameter.VAR_POSITIONAL:
                bound.arguments[name] = [_validate(adapter, item, f"{name}.{i}") for i, item in enumerate(value)]
            elif kind is inspect.Parameter.VAR_KEYWORD:
                bound.arguments[name] = {key: _validate(adapter, item, key) for key, item in value.items()}
            else:
                bound.arguments[name] = _validate(adapter, value, name)
        return list(bound.args), bound.kwargs


@contextlib.contextmanager
def _blaming(uri: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        raise TypeError(f"the annotations of the handler of {uri} cannot be used for validation: {error}") from error


def _validate(adapter: Any, value: Any, name: str) -> Any:
    from pydantic import ValidationError

    try:
        return _by_either_rules(adapter, value)
    except ValidationError as error:
        # Not the error's own text, which quotes the value.
        found = [f"{'.'.join(map(str, (name, *e['loc'])))}: {e['msg']}" for e in error.errors()[:_MAX_FIELDS]]
        raise MismatchError("; ".join(found)) from None


def _by_either_rules(adapter: Any, value: Any) -> Any:
    """Only the rules for Python take bytes, and only those for JSON let a strict model take a string for a UUID."""
    try:
        return adapter.validate_python(value)
    except ValueError:
        with contextlib.suppress(TypeError):  # the value has bytes
            return adapter.validate_json(json.dumps(value))
        raise
