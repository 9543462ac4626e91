"""Describes procedures as the routers' HTTP routes, in OpenAPI 3.1."""

import collections
import functools
import inspect
from collections.abc import Iterable
from typing import Any
from urllib.parse import quote

from autobahn.wamp.types import CallResult

from ._procedures import ProcedureDeclaration
from ._results import awaited, is_generator, is_stream
from ._types import Parameter, Parameters, require_pydantic, wrap_annotation_errors

Schema = dict[str, Any]
_Kind = inspect.Parameter
_ARGUMENTS: Schema = {"args": {"type": "array", "items": {}}, "kwargs": {"type": "object"}}


def describe(realm: str, procedures: Iterable[ProcedureDeclaration], title: str, version: str) -> Schema:
    pydantic = require_pydantic("describe")
    described = []
    # The input for pydantic's TypeAdapter.json_schemas: ((procedure URI, parameter name), mode, TypeAdapter).
    adapters: list[tuple[tuple[str, str], str, Any]] = []
    for procedure in procedures:
        if procedure.match != "exact" or is_generator(procedure.handler):
            continue
        parameters = Parameters(procedure.uri, procedure.handler)
        result = awaited(parameters.returns)
        if is_stream(result):
            continue
        own = [((procedure.uri, name), "validation", p.adapter) for name, p in parameters.all.items() if p.adapter]
        with wrap_annotation_errors(procedure.uri):
            if result is not inspect.Parameter.empty and result is not CallResult:
                own.append(((procedure.uri, "return"), "serialization", pydantic.TypeAdapter(result)))
            # Try this procedure's schemas on their own, so that an error can name the procedure.
            pydantic.TypeAdapter.json_schemas(own)
        adapters += own
        described.append((procedure, parameters, result is CallResult))
    schemas, shared = pydantic.TypeAdapter.json_schemas(
        adapters, ref_template="#/components/schemas/{model}", schema_generator=_generator()
    )
    by_procedure: dict[str, dict[str, Schema]] = collections.defaultdict(dict)
    for ((uri, name), _), schema in schemas.items():
        by_procedure[uri][name] = schema
    paths = {}
    for procedure, parameters, several in described:
        operation = _operation(procedure, list(parameters.all.values()), by_procedure[procedure.uri], several)
        paths[f"/{quote(realm, safe='')}/call/{quote(procedure.uri, safe='')}"] = {"post": operation}
    return {
        "openapi": "3.1.0",
        "info": {"title": title, "version": version},
        "paths": paths,
        "components": {"schemas": shared.get("$defs", {})},
    }


@functools.cache
def _generator() -> Any:
    from pydantic.json_schema import GenerateJsonSchema

    class Generator(GenerateJsonSchema):
        def bytes_schema(self, schema: Any) -> Schema:
            return {"type": "string", "description": "Binary data: the character U+0000, followed by base64."}

    return Generator


def _operation(
    procedure: ProcedureDeclaration, parameters: list[Parameter], schemas: dict[str, Schema], several: bool
) -> Schema:
    result: Schema = {"type": "object", "properties": _ARGUMENTS}
    if not several:
        result = _object({"args": _tuple([schemas.get("return", {})])}, ["args"])
    error = _object({"error": {"type": "string"}, **_ARGUMENTS}, ["error"])
    required = any(parameter.required for parameter in parameters)
    operation: Schema = {"operationId": procedure.uri}
    documentation = inspect.getdoc(procedure.handler) if inspect.isroutine(procedure.handler) else None
    if documentation:
        operation["description"] = documentation
    operation["requestBody"] = {"required": required, "content": _content(_request(parameters, schemas))}
    operation["responses"] = {
        "200": {"description": "The result.", "content": _content(result)},
        "default": {"description": "The call has failed.", "content": _content(error)},
    }
    return operation


def _request(parameters: list[Parameter], schemas: dict[str, Schema]) -> Schema:
    """Returns the request body's schema: an array, or an object with args and kwargs if the handler has keywords."""
    positional = _positional(parameters, schemas)
    named = [parameter for parameter in parameters if parameter.declared.kind is _Kind.KEYWORD_ONLY]
    rest = [parameter for parameter in parameters if parameter.declared.kind is _Kind.VAR_KEYWORD]
    if not named and not rest:
        return positional
    required = [parameter.keyword for parameter in named if parameter.required]
    kwargs = _object({parameter.keyword: schemas.get(parameter.declared.name, {}) for parameter in named}, required)
    kwargs["additionalProperties"] = schemas.get(rest[0].declared.name, True) if rest else False
    needs_args = any(parameter.required and parameter not in named for parameter in parameters)
    parts = [name for name, needed in (("args", needs_args), ("kwargs", required)) if needed]
    body = _object({"args": positional, "kwargs": kwargs}, parts)
    return body if required else {"anyOf": [positional, body]}


def _positional(parameters: list[Parameter], schemas: dict[str, Schema]) -> Schema:
    """Returns a schema with one tuple for each allowed number of arguments.

    Code generators treat all prefixItems as required.
    """
    fixed = [p for p in parameters if p.declared.kind in (_Kind.POSITIONAL_ONLY, _Kind.POSITIONAL_OR_KEYWORD)]
    items = [_titled(schemas.get(parameter.declared.name, {}), parameter.keyword) for parameter in fixed]
    least = max((index + 1 for index, parameter in enumerate(fixed) if parameter.required), default=0)
    tuples = [_tuple(items[:count]) for count in range(least, len(items) + 1)]
    for parameter in parameters:
        if parameter.declared.kind is _Kind.VAR_POSITIONAL:
            del tuples[-1]["maxItems"]
            tuples[-1]["items"] = schemas.get(parameter.declared.name, {})
    return tuples[0] if len(tuples) == 1 else {"anyOf": tuples}


def _titled(schema: Schema, title: str) -> Schema:
    return schema if "$ref" in schema else {"title": title, **schema}


def _tuple(items: list[Schema]) -> Schema:
    if not items:
        return {"type": "array", "maxItems": 0}
    return {"type": "array", "prefixItems": items, "minItems": len(items), "maxItems": len(items)}


def _object(properties: Schema, required: list[str]) -> Schema:
    schema: Schema = {"type": "object", "properties": properties}
    if required:
        schema["required"] = required
    return schema


def _content(schema: Schema) -> Schema:
    return {"application/json": {"schema": schema}}
