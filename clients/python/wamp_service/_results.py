"""Validates a handler's result against its return annotation, with pydantic."""

import collections.abc
import inspect
import typing
from collections.abc import Callable
from typing import Any

from autobahn.wamp.types import CallResult

from ._errors import INVALID_PAYLOAD, PayloadError
from ._types import MismatchError, annotations_of, require_pydantic, validate, wrap_annotation_errors

_GENERATORS = (
    collections.abc.Iterator,
    collections.abc.Generator,
    collections.abc.AsyncIterator,
    collections.abc.AsyncGenerator,
)


def is_generator(handler: Callable[..., Any]) -> bool:
    functions = (handler, inspect.unwrap(handler))
    return any(inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function) for function in functions)


def is_stream(annotation: Any) -> bool:
    return (typing.get_origin(annotation) or annotation) in _GENERATORS


def awaited(annotation: Any) -> Any:
    if typing.get_origin(annotation) in (collections.abc.Awaitable, collections.abc.Coroutine):
        return typing.get_args(annotation)[-1]
    return annotation


def result_converter(uri: str, handler: Callable[..., Any]) -> Callable[[Any], Any] | None:
    """Returns a function that converts a result or raises PayloadError, or None for streams and untyped results."""
    pydantic = require_pydantic("validate_results")
    if is_generator(handler):
        return None
    with wrap_annotation_errors(uri):
        annotation = awaited(annotations_of(handler)["return"])
        if annotation in (inspect.Parameter.empty, Any, CallResult) or is_stream(annotation):
            return None
        adapter = pydantic.TypeAdapter(annotation)
        # Wrap the result in a model: pydantic serializes a model's field by its declared type, and so omits the fields
        # that a subclass adds.
        holder = pydantic.create_model("Result", __base__=pydantic.RootModel, root=(annotation, ...))

    def convert(value: Any) -> Any:
        try:
            return holder.model_construct(validate(adapter, value, "result"))
        except MismatchError as error:
            # The message of a validator can quote the value, so the caller gets only the places.
            reason = f"{', '.join(error.places)}: does not fit the annotation"
            raise PayloadError(INVALID_PAYLOAD, reason, error) from None

    return convert
