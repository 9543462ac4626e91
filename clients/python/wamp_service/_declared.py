"""Removes from a result the fields that the handler's return annotation does not declare.

It validates nothing, and needs no pydantic. A value that has nothing in common with its annotation is left alone.
If it is unclear which fields are meant to be sent, the call fails.
"""

import builtins
import collections.abc
import dataclasses
import functools
import inspect
import sys
import types
import typing
from collections import ChainMap
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from ._errors import INVALID_PAYLOAD, PayloadError, UnsendableError
from ._models import SCALARS, dump, has_own_dump, is_model
from ._options import entries

# The forms that only qualify their first argument.
_QUALIFIERS = ("Annotated", "Final", "NotRequired", "ReadOnly", "Required")


class _Unresolved(type):
    """A name that an annotation uses and the running program lacks, such as an import under TYPE_CHECKING.

    It matches the classes with that name.
    """

    def __getattr__(cls, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return _Unresolved(name, (), {})

    def __getitem__(cls, _: object) -> Any:
        return cls


class _Names(ChainMap[str, Any]):
    def __missing__(self, name: str) -> Any:
        return _Unresolved(name, (), {})


@dataclasses.dataclass(frozen=True)
class _Hint:
    """An annotation, with the meanings of its names and type variables."""

    annotation: Any
    names: dict[str, Any]
    variables: "Mapping[Any, _Hint]" = dataclasses.field(default_factory=dict)
    # True within pydantic's SerializeAsAny, which declares the fields of subclasses too.
    is_polymorphic: bool = False

    @property
    def kind(self) -> Any:
        return typing.get_origin(self.annotation) or self.annotation

    @property
    def arguments(self) -> "list[_Hint]":
        return [self.beside(argument) for argument in typing.get_args(self.annotation)]

    def beside(self, annotation: Any) -> "_Hint":
        return _Hint(annotation, self.names, self.variables, self.is_polymorphic)

    def bindings(self, parameters: Iterable[Any]) -> "dict[Any, _Hint]":
        return dict(zip(parameters, self.arguments, strict=False))

    def alternatives(self) -> "Iterator[_Hint]":
        """Yields the members of a union, or the annotation itself, without aliases and qualifiers."""
        annotation = self.annotation
        kind = self.kind
        if isinstance(annotation, str):
            inner = [self.beside(self._evaluate(annotation))]
        elif isinstance(annotation, typing.ForwardRef):
            inner = [self.beside(annotation.__forward_arg__)]
        elif isinstance(annotation, typing.TypeVar):
            inner = [self.variables.get(annotation) or self.beside(annotation.__bound__ or Any)]
        elif kind in (typing.Union, types.UnionType):
            inner = self.arguments
        elif kind in (collections.abc.Awaitable, collections.abc.Coroutine):
            inner = self.arguments[-1:]
        elif kind is typing.Annotated and _serializes_as_any(annotation):
            inner = [dataclasses.replace(self.arguments[0], is_polymorphic=True)]
        elif typing.get_origin(annotation) and getattr(kind, "__name__", None) in _QUALIFIERS:
            inner = self.arguments[:1]
        elif isinstance(annotation, typing.NewType):
            inner = [self.beside(annotation.__supertype__)]
        elif type(kind).__name__ == "TypeAliasType":
            inner = [_Hint(kind.__value__, _names_of(kind), self.bindings(kind.__type_params__))]
        else:
            yield self
            inner = [self.beside(kind.model_fields["root"].rebuild_annotation())] if _is_root_model(kind) else []
        for hint in inner:
            yield from (dataclasses.replace(hint, is_polymorphic=True) if self.is_polymorphic else hint).alternatives()

    def _evaluate(self, source: str) -> Any:
        variables = {variable.__name__: variable for variable in self.variables}
        try:
            return eval(source, {}, _Names(variables, self.names, vars(builtins), vars(collections.abc), vars(typing)))
        except Exception:
            return _Unresolved(source, (), {})

    def marks(self) -> Iterator[Any]:
        """Yields the names of the qualifiers around the annotation, such as NotRequired, and Annotated's metadata."""
        annotation = getattr(self.annotation, "__forward_arg__", self.annotation)
        if isinstance(annotation, str):
            annotation = self._evaluate(annotation)
        name = getattr(typing.get_origin(annotation), "__name__", None)
        if name in _QUALIFIERS:
            yield name
            yield from getattr(annotation, "__metadata__", ())
            yield from self.beside(typing.get_args(annotation)[0]).marks()


class Shape:
    """The fields that one or several annotations declare, at any depth. Nested shapes are built at their first use."""

    def __init__(self, hints: Iterable[_Hint]) -> None:
        members = [member for hint in hints for member in hint.alternatives()]
        if any(member.kind in (Any, object) for member in members):
            members = []
        self._classes = [member for member in members if isinstance(member.kind, type)]
        records = [member for member in self._classes if _has_fields(member.kind)]
        self._records = [
            _Record(each) if each.arguments or each.is_polymorphic else _plain_record(each.kind) for each in records
        ]
        # An unresolved name may be an alias of a list, so it is an alternative for the items too.
        self._unresolved = [member for member in self._classes if isinstance(member.kind, _Unresolved)]
        others = [member for member in self._classes if not _has_fields(member.kind)]
        self._mappings = [member for member in others if issubclass(member.kind, Mapping)]
        self._sequences = [member for member in others if _is_sequence(member.kind)]
        self._bases = [each.kind for each in others if not _is_sequence(each.kind)]
        self._entries: dict[tuple[tuple[_Record, str | None], ...], Shape | None] = {}
        # pydantic writes the fields of these classes by their annotations, so an instance needs no further work.
        self._models = {
            each.kind for each in self._classes if "__pydantic_serializer__" in vars(each.kind) and not each.arguments
        }
        self._restricts = bool(self._records or self._unresolved or self._mappings or self._sequences)

    @functools.cached_property
    def items(self) -> "Shape":
        """The shape of the items of a list or stream."""
        hints = [hint for member in self._sequences for hint in _item_hints(member)]
        return Shape(hints + self._unresolved)

    @functools.cached_property
    def _positions(self) -> "list[Shape]":
        """The shape of each item, if the only sequence is a tuple of a fixed length."""
        if not self._sequences:
            return []
        [only, *others] = self._sequences
        if others or self._unresolved or not issubclass(only.kind, tuple) or ... in typing.get_args(only.annotation):
            return []
        return [Shape([hint]) for hint in _item_hints(only)]

    def restrict(self, value: Any, source: Any = None) -> Any:
        """Returns value, or a copy for sending that has only the declared fields.

        If value is a part of a dumped model, source is what it was written from. Only the class of source shows which
        keys its serializers have added.
        """
        kind = type(value)
        if not self._restricts or kind in SCALARS or kind in self._models:
            return value
        if source is not None and source is not value and is_model(source):
            if _may_be_dump_of(value, source):
                return value if type(source) in self._models else self._restrict_object(value, source)
            source = None
        if self._unresolved and self._is_named(kind) and not self._record_of(kind):
            return value
        if isinstance(value, list | tuple):
            return self._restrict_sequence(value, source)
        if isinstance(value, dict):
            return self._restrict_dict(value, source)
        if is_model(value):
            return self._restrict_object(dump(value)[0], value)
        if dataclasses.is_dataclass(kind):
            written = {field.name: getattr(value, field.name) for field in dataclasses.fields(kind)}
            return self._restrict_object(written, value)
        return value

    def has_declared_classes(self, value: Any) -> bool:
        """Reports whether value is a model of exactly a declared class, or a list of such models."""
        if isinstance(value, list | tuple):
            return bool(value) and not self._positions and all(map(self.items.has_declared_classes, value))
        return type(value) in self._models

    def _restrict_object(self, written: Any, source: Any) -> Any:
        """Returns the declared part of what was written for source, which is a model or a dataclass."""
        kind = type(source)
        record = self._record_of(kind)
        if record and isinstance(written, dict):
            return written if record.is_polymorphic else record.restrict_object(written, source)
        if any(_may_extend(kind, base) for base in self._bases):
            return written
        if _is_root_model(kind):
            return self.restrict(written, source.root)
        return self._restrict_dict(written, source) if isinstance(written, dict) else self.restrict(written)

    def _restrict_sequence(self, value: list[Any] | tuple[Any, ...], source: Any) -> Any:
        sources = source if isinstance(source, list | tuple) and len(source) == len(value) else [None] * len(value)
        if len(self._positions) == len(value):
            return list(map(Shape.restrict, self._positions, value, sources))
        return list(map(self.items.restrict, value, sources)) if self.items._restricts else value

    def _restrict_dict(self, value: dict[Any, Any], source: Any) -> Any:
        """Keeps what any of the likeliest alternatives declares, since a dictionary does not name its class."""
        if self._unresolved and value and not self._mappings:
            name = self._unresolved[0].kind.__name__
            raise PayloadError(INVALID_PAYLOAD, f"result: cannot resolve the annotation {name}; import it at run time")
        if type(value) is not dict:
            try:
                value = dict(entries(value))
            except UnsendableError as error:
                raise PayloadError(INVALID_PAYLOAD, f"result: {error}") from None
        shared = {record: count for record in self._records if (count := record.shared_keys(value))}
        most = max(shared.values(), default=0)
        records = [record for record, count in shared.items() if count == most or record.allows_extra]
        if not records:
            values = self._entry_shape(()) if self._mappings else None
            if not values or not values._restricts:
                return value
            sources = _sources_of(value, source)
            return {key: values.restrict(item, sources.get(key)) for key, item in value.items()}
        sources = _sources_of(value, source)
        if len(records) == 1 and not self._mappings:
            kept = records[0].restrict_dict(value, sources)
        else:
            shapes = {key: self._entry_shape(tuple((each, each.keys.get(key)) for each in records)) for key in value}
            kept = {key: shape.restrict(value[key], sources.get(key)) for key, shape in shapes.items() if shape}
        # A dictionary of another kind, such as an envelope, can share a key by chance. Its rest would mislead.
        if len(kept) < len(value) and all(record.missing(value) for record in records):
            fault = f"is no {records[0].kind.__name__}: it lacks {min(records[0].missing(value))}, and has other keys"
            raise PayloadError(INVALID_PAYLOAD, f"result: a dictionary {fault}")
        return kept

    def _is_named(self, kind: type) -> bool:
        """Reports whether an unresolved name is that of kind, or of one of its bases."""
        return any(each.kind.__name__ == base.__name__ for each in self._unresolved for base in kind.__mro__)

    def _entry_shape(self, fields: "tuple[tuple[_Record, str | None], ...]") -> "Shape | None":
        """Returns the shape of a dictionary's entry, or None if it is undeclared. fields has its name in each class."""
        if fields not in self._entries:
            hints = [record.hint_of(name) for record, name in fields if record.sends(name)]
            hints += [each.arguments[-1] if each.arguments else each.beside(Any) for each in self._mappings]
            self._entries[fields] = Shape(hints) if hints else None
        return self._entries[fields]

    def _record_of(self, kind: type) -> "_Record | None":
        """Returns the declared class that is nearest to kind among its bases."""
        for base in kind.__mro__:
            for record in self._records:
                if record.kind is base:
                    return record
            # To pydantic, Page[User] is a subclass of Page, and so is no base of a plain Page or of Page[Admin].
            variants = [record for record in self._records if record.generic_origin is base]
            if len(variants) == 1:
                return variants[0]
            if any(each.kind.__name__ == base.__name__ for each in self._unresolved) and _has_fields(base):
                return _plain_record(base)
        return None


class _Record:
    """The fields of a pydantic model, a dataclass or a TypedDict."""

    def __init__(self, hint: _Hint) -> None:
        self.kind = hint.kind
        self.generic_origin = getattr(self.kind, "__pydantic_generic_metadata__", {}).get("origin")
        self._hint = hint
        self.keys = _keys_of(self.kind)
        self._model_fields = _model_fields(self.kind)
        self.allows_extra = hint.is_polymorphic or _allows_extra(self.kind)
        # With this setting, pydantic writes the fields of subclasses too.
        self.is_polymorphic = hint.is_polymorphic or bool(_config_of(self.kind).get("polymorphic_serialization"))
        self._writes_own_keys = _writes_own_keys(self.kind)

    @functools.cached_property
    def _shapes(self) -> dict[str, Shape]:
        return {name: Shape([hint]) for name, hint in _field_hints(self._hint).items()}

    @functools.cached_property
    def _marks(self) -> dict[str, list[Any]]:
        """Maps each field to its marks, and to the objects that describe it for pydantic or dataclasses."""
        described = {**getattr(self.kind, "__dataclass_fields__", {}), **self._model_fields}
        return {
            name: [*hint.marks(), described.get(name), getattr(described.get(name), "default", None)]
            for name, hint in _field_hints(self._hint).items()
            if name in self.keys
        }

    @functools.cached_property
    def _excluded(self) -> set[str]:
        return {name for name, marks in self._marks.items() if any(_is_exclusion(mark) for mark in marks)}

    @functools.cached_property
    def _required(self) -> set[str]:
        optional = {name for name, marks in self._marks.items() if any(_is_optional(mark) for mark in marks)}
        return self._marks.keys() - optional - self._excluded - getattr(self.kind, "__optional_keys__", set())

    def sends(self, name: str | None) -> bool:
        """Reports whether a field is sent. name is None for a key that no field has."""
        return name not in self._excluded if name else self.allows_extra

    def missing(self, value: dict[Any, Any]) -> set[str]:
        """Returns the required fields that value lacks."""
        return self._required.difference(map(self.keys.get, value))

    def hint_of(self, name: str | None) -> _Hint:
        """Returns the annotation of a field. It is Any for a computed or extra one."""
        return _field_hints(self._hint).get(name or "") or self._hint.beside(Any)

    def shared_keys(self, value: dict[Any, Any]) -> int:
        return len(self.keys.keys() & value.keys())

    def restrict_dict(self, value: dict[Any, Any], sources: Mapping[Any, Any]) -> dict[Any, Any]:
        """Returns the declared entries of value. sources is the result of _sources_of."""
        kept = {}
        for key, item in value.items():
            name = self.keys.get(key)
            if self.sends(name):
                kept[key] = self._shapes[name].restrict(item, sources.get(key)) if name in self._shapes else item
        return kept

    def restrict_object(self, written: dict[Any, Any], source: Any) -> dict[Any, Any]:
        """Returns the declared entries of written, which has the fields of source, an object of a related class."""
        kind: type = type(source)
        keys = _keys_of(kind)
        model_fields = _model_fields(kind)
        extra = getattr(source, "__pydantic_extra__", None) or {}
        kept = {}
        for key, item in written.items():
            name = keys.get(key)
            if (name or self.keys.get(key)) in self._excluded:
                continue
            if name is None:
                if self.allows_extra or (self._writes_own_keys and key not in extra):
                    kept[key] = item
            elif name in self._shapes and not self._is_written_as_declared(name, model_fields.get(name)):
                shape = self._shapes[name]
                part = getattr(source, name, None)
                kept[key] = item if shape.has_declared_classes(part) else shape.restrict(item, part)
            elif name in self.keys:
                kept[key] = item
        return kept

    def _is_written_as_declared(self, name: str, field: Any) -> bool:
        """Reports whether pydantic writes field by the annotation that this class has for name.

        The field may then have a serializer that writes other keys. pydantic does not know the type arguments of a
        generic dataclass.
        """
        declared = self._model_fields.get(name)
        if not field or not declared or field.annotation != declared.annotation:
            return False
        variables = getattr(field.annotation, "__parameters__", ())
        is_generic = bool(variables) or isinstance(field.annotation, typing.TypeVar)
        return not (is_generic and self._hint.arguments)


def _is_exclusion(mark: Any) -> bool:
    return getattr(mark, "exclude", None) is True


def _is_optional(mark: Any) -> bool:
    if isinstance(mark, dataclasses.Field):
        return not (mark.default is dataclasses.MISSING and mark.default_factory is dataclasses.MISSING)
    # A FieldInfo has is_required.
    return not mark.is_required() if hasattr(mark, "is_required") else isinstance(mark, str) and mark == "NotRequired"


def _may_be_dump_of(written: Any, source: Any) -> bool:
    """Reports whether the model source can have written these keys.

    Its place does not prove that, because a serializer of an enclosing model may have reordered or replaced parts.
    """
    kind: type = type(source)
    if not isinstance(written, dict) or _is_root_model(kind) or _writes_own_keys(kind):
        return True
    extra = getattr(source, "__pydantic_extra__", None) or {}
    return written.keys() <= _keys_of(kind).keys() | extra.keys()


def _writes_own_keys(kind: type) -> bool:
    """Reports whether the dump of a class may have keys that are not those of its fields."""
    decorators = getattr(kind, "__pydantic_decorators__", None)
    return bool(decorators and (decorators.model_serializers or has_own_dump(kind)))


def _sources_of(written: dict[Any, Any], source: Any) -> Mapping[Any, Any]:
    """Maps the keys of written to the parts of source from which their entries were written."""
    if isinstance(source, dict):
        # pydantic keeps the order of the entries, and may turn their keys into text.
        is_keyed_by_text = all(isinstance(key, str) for key in source)
        if is_keyed_by_text or len(source) != len(written):
            return source
        return dict(zip(written, source.values(), strict=True))
    kind: type = type(source)
    if source is None or not (is_model(source) or dataclasses.is_dataclass(kind)):
        return {}
    keys = _keys_of(kind)
    return {key: getattr(source, keys[key], None) for key in written if key in keys}


@functools.lru_cache(1024)
def _plain_record(kind: type) -> _Record:
    return _Record(_Hint(kind, {}))


def result_shape(handler: Callable[..., Any]) -> Shape:
    """Returns the shape of a handler's result. The items of a stream have the shape items."""
    try:
        annotation = inspect.signature(handler, **_lazily()).return_annotation
    except (TypeError, ValueError):  # a built-in function can lack a signature
        annotation = Any
    function = inspect.unwrap(handler)
    while isinstance(function, functools.partial):
        function = inspect.unwrap(function.func)
    return Shape([_Hint(annotation, getattr(function, "__globals__", None) or _names_of(function))])


def _lazily() -> dict[str, Any]:
    """Returns the option of inspect with which Python 3.14 does not fail on an undefined name in an annotation."""
    if sys.version_info >= (3, 14):
        import annotationlib

        return {"annotation_format": annotationlib.Format.FORWARDREF}
    return {}


def _annotations_of(kind: type) -> dict[str, Any]:
    """Returns the annotations in the body of a class."""
    if sys.version_info >= (3, 14):
        import annotationlib

        return annotationlib.get_annotations(kind, format=annotationlib.Format.FORWARDREF)
    return inspect.get_annotations(kind)


def _names_of(definition: Any) -> dict[str, Any]:
    return getattr(sys.modules.get(getattr(definition, "__module__", "")), "__dict__", {})


def _is_root_model(kind: Any) -> bool:
    return getattr(kind, "__pydantic_root_model__", False) is True


def _has_fields(kind: type) -> bool:
    if issubclass(kind, dict):
        return hasattr(kind, "__total__")  # a TypedDict, of typing or of typing_extensions
    is_model_class = "__pydantic_serializer__" in vars(kind) and kind.__module__ != "pydantic.main"
    return dataclasses.is_dataclass(kind) or (is_model_class and not _is_root_model(kind))


def _serializes_as_any(annotated: Any) -> bool:
    """Reports whether an Annotated has pydantic's mark for sending the fields of subclasses too."""
    return any(type(mark).__name__ == "SerializeAsAny" for mark in annotated.__metadata__)


def _config_of(kind: type) -> Mapping[str, Any]:
    return getattr(kind, "model_config", None) or getattr(kind, "__pydantic_config__", None) or {}


def _allows_extra(kind: type) -> bool:
    """Reports whether a class declares that its values have further fields."""
    items = getattr(kind, "__extra_items__", None)  # of a TypedDict. Its default is None or NoExtraItems
    has_extra_items = not (items is None or repr(items).endswith(("NoExtraItems", ".Never")))
    return has_extra_items or _config_of(kind).get("extra") == "allow"


def _may_extend(kind: type, base: type) -> bool:
    try:
        return issubclass(kind, base)
    except TypeError:  # base is a protocol, which only a type checker can match
        return True


def _is_sequence(kind: type) -> bool:
    if issubclass(kind, str | bytes | bytearray | Mapping) or hasattr(kind, "__pydantic_serializer__"):
        return False
    return issubclass(kind, Iterable | collections.abc.AsyncIterable)


def _item_hints(sequence: _Hint) -> list[_Hint]:
    if not issubclass(sequence.kind, tuple):
        return sequence.arguments[:1] or [sequence.beside(Any)]
    if hasattr(sequence.kind, "_fields"):  # a NamedTuple
        return list(_field_hints(sequence).values())
    return sequence.arguments or [sequence.beside(Any)]


def _model_fields(kind: type) -> dict[str, Any]:
    """Returns pydantic's FieldInfo for each field of a class. It is empty if the class is not pydantic's."""
    if "__pydantic_serializer__" not in vars(kind):
        return {}
    return getattr(kind, "__pydantic_fields__", None) or getattr(kind, "model_fields", {})


def _field_hints(hint: _Hint) -> dict[str, _Hint]:
    """Returns the annotations of the fields of a class, inherited ones included."""
    kind = hint.kind
    variables = hint.bindings(getattr(kind, "__parameters__", ()))
    own = _Hint(kind, _names_of(kind), variables)
    if _model_fields(kind):
        return {name: own.beside(field.rebuild_annotation()) for name, field in _model_fields(kind).items()}
    hints = {name: own.beside(annotation) for name, annotation in _annotations_of(kind).items()}
    for base in map(own.beside, vars(kind).get("__orig_bases__", kind.__bases__)):
        if isinstance(base.kind, type) and _has_fields(base.kind):
            inherited = _field_hints(base)
            # The annotations of a TypedDict repeat those of its bases, without their names and type variables.
            hints = {**hints, **inherited} if issubclass(kind, dict) else {**inherited, **hints}
    return hints


@functools.lru_cache(1024)
def _keys_of(kind: type) -> dict[str, str]:
    """Maps the name and the aliases of each field of a class to its name."""
    if "__pydantic_serializer__" not in vars(kind):
        names = [f.name for f in dataclasses.fields(kind)] if dataclasses.is_dataclass(kind) else _annotations_of(kind)
        return {name: name for name in names}
    computed = {name: each.info for name, each in vars(kind)["__pydantic_decorators__"].computed_fields.items()}
    fields = {**_model_fields(kind), **computed}
    inputs = {name: getattr(field, "validation_alias", None) for name, field in fields.items()}
    choices = {name: getattr(alias, "choices", [alias]) for name, alias in inputs.items()}
    keys = {alias: name for name, aliases in choices.items() for alias in aliases if isinstance(alias, str)}
    keys.update({name: name for name in fields})
    for attribute in "alias", "serialization_alias":
        keys.update({getattr(field, attribute, None) or name: name for name, field in fields.items()})
    return keys
