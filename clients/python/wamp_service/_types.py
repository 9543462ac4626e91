"""Converts and checks values by type annotations, with pydantic."""

import contextlib
import decimal
import functools
import inspect
import json
import marshal
import operator
import sys
import typing
import weakref
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from types import GenericAlias, ModuleType, UnionType
from typing import Annotated, Any

from ._errors import INVALID_ARGUMENT, CallError
from ._models import exposes_input

Arguments = tuple[list[Any], dict[str, Any]]
# An error names at most this many fields.
_MAX_FIELDS = 5
# The option returns refuses values of these types, which are probably meant for the callee.
_DATA_TYPES = (type(None), str, bytes, int, float, decimal.Decimal, list, tuple, dict)
# Caches for each pydantic TypeAdapter whether its validators get the raw input, and so may modify it.
_exposes_input_cache: "weakref.WeakKeyDictionary[Any, bool]" = weakref.WeakKeyDictionary()


class MismatchError(Exception):
    """A value does not fit its annotation. The text names the field."""

    def __init__(self, text: str, places: Sequence[str] = ()) -> None:
        super().__init__(text)
        self.places = places  # the fields at fault, if pydantic has refused them


def require_pydantic(option: str) -> ModuleType:
    try:
        import pydantic
        from pydantic import TypeAdapter  # noqa: F401 (version 1 lacks it)
    except ImportError:
        raise ImportError(f"{option} needs pydantic 2: pip install 'wamp-service[pydantic]'") from None
    return pydantic


def take_converter(uri: str, keywords: dict[str, Any]) -> Callable[[Any], Any]:
    """Pops the option `returns` from keywords, and returns a function that converts a result to that type.

    The function raises CallError for a result that does not fit.
    """
    if "returns" not in keywords:
        return _unchanged
    annotation = keywords.pop("returns")
    if isinstance(annotation, _DATA_TYPES):
        raise TypeError('returns is not a type; for data with that name, pass kwargs={"returns": ...}')
    try:
        adapter = _cached_adapter(annotation, _spelling(annotation))
    except TypeError:  # the annotation is not hashable
        adapter = _cached_adapter.__wrapped__(annotation, "")

    def convert(value: Any) -> Any:
        try:
            return validate(adapter, value, "result")
        except MismatchError as error:
            raise CallError(INVALID_ARGUMENT, [f"{uri}: {error}"]) from None

    return convert


def _unchanged(value: Any) -> Any:
    return value


def _spelling(annotation: Any) -> Any:
    """Returns a key that differs for A | B and B | A, at any depth. Those are equal as annotations."""
    if type(annotation) is GenericAlias:
        return tuple(map(_spelling, annotation.__args__))
    return None if isinstance(annotation, type) else repr(annotation)


@functools.lru_cache(256)
def _cached_adapter(annotation: Any, _key: Any) -> Any:
    """Returns a TypeAdapter.

    _key is the annotation's _spelling, because pydantic prefers a union's first member.
    """
    return require_pydantic("returns").TypeAdapter(annotation)


@dataclass(frozen=True)
class Parameter:
    declared: inspect.Parameter
    keyword: str  # the keyword under which callers pass the parameter: its alias, or else its name
    adapter: Any  # pydantic's TypeAdapter, or None if the parameter accepts any value
    field: Any  # pydantic's FieldInfo, if that decides whether the parameter has a default
    choices: tuple[str, ...] = ()  # the parameter's alternative keywords, from pydantic's AliasChoices

    @property
    def required(self) -> bool:
        if self.field:
            return bool(self.field.is_required())
        variable = self.declared.kind in (inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD)
        return self.declared.default is inspect.Parameter.empty and not variable


class Parameters:
    """The parameters of a handler. Fields, their defaults and aliases mean what they do in pydantic.validate_call."""

    def __init__(self, uri: str, handler: Callable[..., Any]) -> None:
        require_pydantic("validate")
        with wrap_annotation_errors(uri):
            self._signature = inspect.signature(handler, eval_str=True)
            annotations = annotations_of(handler)
            self.all = {name: _parameter(each, annotations[name]) for name, each in self._signature.parameters.items()}
        self.returns = annotations["return"]
        self._aliases = {each.keyword: name for name, each in self.all.items() if each.keyword != name}
        taken = self.all.keys() | self._aliases.keys()
        self._choices = [(key, name) for name, each in self.all.items() for key in each.choices if key not in taken]
        # The names of all parameters in their order, if each can be passed by its position and by its name.
        plain = all(each.declared.kind is each.declared.POSITIONAL_OR_KEYWORD for each in self.all.values())
        self._names = list(self.all) if plain else None

    def convert(self, args: list[Any], kwargs: dict[str, Any]) -> Arguments:
        """Returns the arguments with the types of their parameters, or raises MismatchError."""
        if self._aliases or self._choices:
            kwargs = {self._aliases.get(keyword, keyword): value for keyword, value in kwargs.items()}
            for choice, name in self._choices:
                if choice in kwargs and name not in kwargs:
                    kwargs[name] = kwargs.pop(choice)
        names = self._names
        # A call that passes each parameter once needs no bind, which takes longer than most validations.
        if names is not None and len(args) + len(kwargs) == len(names):
            rest = names[len(args) :]
            if not rest or kwargs.keys() == set(rest):
                values = [*args, *map(kwargs.get, rest)]
                return list(map(_converted, self.all.values(), values)), {}
        try:
            bound = self._signature.bind_partial(*args, **kwargs)
        except TypeError as error:
            raise MismatchError(str(error)) from None
        filled = False
        for name, parameter in self.all.items():
            if name in bound.arguments:
                bound.arguments[name] = _converted(parameter, bound.arguments[name])
            elif parameter.required:
                raise MismatchError(f"missing a required argument: {parameter.keyword!r}")
            elif parameter.field:
                default = _default(parameter.field, bound.arguments)
                bound.arguments[name] = _converted(parameter, default) if parameter.field.validate_default else default
                filled = True
        if filled:
            # Fill in the other defaults too, because a positional argument cannot follow an omitted one.
            bound.apply_defaults()
        return list(bound.args), bound.kwargs


def annotations_of(handler: Callable[..., Any]) -> dict[str, Any]:
    """Returns the annotations of all parameters, and that of the result as "return"."""
    signature = inspect.signature(handler, eval_str=True)
    annotations = {name: parameter.annotation for name, parameter in signature.parameters.items()}
    annotations["return"] = signature.return_annotation
    # Unlike inspect.signature, get_type_hints also resolves nested forward references, as in list["Order"].
    if inspect.isroutine(handler):
        annotations.update(typing.get_type_hints(handler, include_extras=True))
        if sys.version_info < (3, 11):
            namespace = getattr(inspect.unwrap(handler), "__globals__", {})
            return {name: _with_names_resolved(hint, namespace) for name, hint in annotations.items()}
    return annotations


def _with_names_resolved(hint: Any, namespace: dict[str, Any]) -> Any:
    """Resolves the strings in built-in generics, which get_type_hints leaves alone in Python 3.10."""
    origin: Any = typing.get_origin(hint)
    if origin is None or not getattr(hint, "__args__", None):
        return hint
    args = []
    for arg in hint.__args__:
        if isinstance(arg, str) and isinstance(hint, GenericAlias):
            # Leave a name that cannot be resolved as a string. pydantic reports it if it needs the type.
            with contextlib.suppress(Exception):
                arg = eval(arg, namespace)
        else:
            arg = _with_names_resolved(arg, namespace)
        args.append(arg)
    if tuple(args) == hint.__args__:
        return hint
    if isinstance(hint, GenericAlias):
        return GenericAlias(origin, tuple(args))
    if isinstance(hint, UnionType):
        return functools.reduce(operator.or_, args)
    return hint.copy_with(tuple(args))


def _parameter(declared: inspect.Parameter, annotation: Any) -> Parameter:
    from pydantic import AliasChoices, Field, TypeAdapter
    from pydantic.fields import FieldInfo

    plain_default = not isinstance(declared.default, FieldInfo)
    if plain_default and annotation is inspect.Parameter.empty:
        return Parameter(declared, declared.name, None, None)
    if annotation is inspect.Parameter.empty:
        annotation = Any
    if plain_default and typing.get_origin(annotation) is not Annotated:
        return Parameter(declared, declared.name, TypeAdapter(annotation), None)
    if declared.default is inspect.Parameter.empty:
        field = FieldInfo.from_annotation(annotation)
    else:
        field = FieldInfo.from_annotated_attribute(annotation, declared.default)
    # TypeAdapter warns about a Field with a default or an alias, so copy only the other properties.
    described = Field(title=field.title, description=field.description, examples=field.examples)
    tagged = Field(discriminator=field.discriminator)
    adapter: Any = TypeAdapter(Annotated[(field.annotation, tagged, *field.metadata, described)])  # type: ignore[arg-type]
    keyword = field.validation_alias if isinstance(field.validation_alias, str) else declared.name
    aliases = field.validation_alias.choices if isinstance(field.validation_alias, AliasChoices) else []
    choices = tuple(alias for alias in aliases if isinstance(alias, str))
    decides = not plain_default or (declared.default is inspect.Parameter.empty and not field.is_required())
    return Parameter(declared, keyword, adapter, field if decides or field.validate_default else None, choices)


def _default(field: Any, earlier: dict[str, Any]) -> Any:
    if getattr(field, "default_factory_takes_validated_data", False):
        return field.default_factory(dict(earlier))
    return field.get_default(call_default_factory=True)


def _converted(parameter: Parameter, value: Any) -> Any:
    adapter = parameter.adapter
    if not adapter:
        return value
    kind = parameter.declared.kind
    if kind is inspect.Parameter.VAR_POSITIONAL:
        return [validate(adapter, item, f"{parameter.keyword}.{i}") for i, item in enumerate(value)]
    if kind is inspect.Parameter.VAR_KEYWORD:
        return {key: validate(adapter, item, key) for key, item in value.items()}
    return validate(adapter, value, parameter.keyword)


@contextlib.contextmanager
def wrap_annotation_errors(uri: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        raise TypeError(f"the annotations of the handler of {uri} cannot be used by pydantic: {error}") from error


def validate(adapter: Any, value: Any, name: str) -> Any:
    try:
        return _validate_python_or_json(adapter, value)
    except sys.modules["pydantic"].ValidationError as error:  # an import would take as long as the validation
        # Build the message from the error's parts, because pydantic's own text quotes the value.
        found = [(".".join(map(str, (name, *e["loc"]))), e["msg"]) for e in error.errors()[:_MAX_FIELDS]]
        text = "; ".join(f"{place}: {message}" for place, message in found)
        raise MismatchError(text, [place for place, _ in found]) from None


def _validate_python_or_json(adapter: Any, value: Any) -> Any:
    """Validates value in pydantic's Python mode, and if that fails in its JSON mode.

    Only Python mode accepts bytes, and only JSON mode lets a strict model accept a string for a UUID.
    """
    # Copy the value first: a validator may modify it in Python mode, and JSON mode must get the original.
    saved = _save(value) if isinstance(value, (dict, list)) and _may_change_values(adapter) else None
    try:
        return adapter.validate_python(value)
    except ValueError:
        # json.dumps raises TypeError if the value contains bytes. The error of Python mode is then re-raised.
        with contextlib.suppress(TypeError):
            return adapter.validate_json(_saved_as_json(saved) or json.dumps(value))
        raise


def _save(value: Any) -> bytes | str | None:
    """Returns a serialized copy of value, or None.

    It prefers marshal, because JSON can take twenty times as long as the validation.
    """
    with contextlib.suppress(ValueError):  # marshal takes only built-in types
        return marshal.dumps(value)
    with contextlib.suppress(TypeError, ValueError):
        return json.dumps(value)
    return None


def _saved_as_json(saved: bytes | str | None) -> str | None:
    """Converts the result of _save to JSON, or returns None if JSON cannot express it.

    After None, the caller can still try the value as the validators have left it, in which for example a validator has
    replaced bytes with text.
    """
    try:
        return json.dumps(marshal.loads(saved)) if isinstance(saved, bytes) else saved
    except (TypeError, ValueError):
        return None


def _may_change_values(adapter: Any) -> bool:
    exposes = _exposes_input_cache.get(adapter)
    if exposes is None:
        exposes = exposes_input(dict(adapter.core_schema))  # dict() makes pydantic build a deferred schema
        _exposes_input_cache[adapter] = exposes
    return exposes
