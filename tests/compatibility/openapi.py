"""Finds the changes of an OpenAPI document that break programs or generated clients, or give API keys new powers."""

import math
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]
REQUEST, RESPONSE = "request", "response"
METHODS = ("get", "put", "post", "delete", "options", "head", "patch", "trace")
COMBINATIONS = ("allOf", "anyOf", "oneOf")
LOWER_LIMITS = ("minimum", "exclusiveMinimum", "minLength", "minItems", "minProperties")
UPPER_LIMITS = ("maximum", "exclusiveMaximum", "maxLength", "maxItems", "maxProperties")


def resolve(document: Json, value: Json) -> Json:
    if "$ref" not in value:
        return value
    target = document
    for key in value["$ref"].split("/")[1:]:
        target = target[key]
    return target


def operations(document: Json) -> dict[str, Json]:
    return {
        f"{method.upper()} {path}": {"security": document.get("security", []), **item[method]}
        for path, item in document["paths"].items()
        for method in METHODS
        if method in item
    }


def references(document: Json, value: Any, found: set[str]) -> set[str]:
    """Adds everything that the value refers to, directly or not."""
    if isinstance(value, dict) and isinstance(value.get("$ref"), str) and value["$ref"] not in found:
        found.add(value["$ref"])
        references(document, resolve(document, value), found)
    for part in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        references(document, part, found)
    return found


def form(schema: Json) -> str:
    """The schema's form.

    Code generators derive a type's name and shape from it, so it must not change even if the same values stay valid.
    """
    if "$ref" in schema:
        return str(schema["$ref"].rsplit("/", 1)[1])
    return next((key for key in COMBINATIONS if key in schema), "a plain schema")


def types(schema: Json) -> set[str]:
    names = schema.get("type", ["array", "boolean", "integer", "null", "number", "object", "string"])
    return {names} if isinstance(names, str) else set(names)


def value_breaks(old: Json, new: Json, use: str) -> Iterator[str]:
    if not (types(old) <= types(new) if use == REQUEST else types(new) <= types(old)):
        yield f"the type changed from {old.get('type', 'any')} to {new.get('type', 'any')}"
    for key in ("format", "const", "default"):
        if key in old and old[key] != new.get(key):
            yield f"{key} changed from {old[key]} to {new.get(key)}"
    if "enum" in old:
        yield from (f"the value {value} is gone" for value in old["enum"] if value not in new.get("enum", []))
    if use == RESPONSE:
        if "enum" in old:
            yield from (
                f"a response can have the new value {it}" for it in new.get("enum", []) if it not in old["enum"]
            )
        return
    stricter = [key for key in LOWER_LIMITS if new.get(key, -math.inf) > old.get(key, -math.inf)]
    stricter += [key for key in UPPER_LIMITS if new.get(key, math.inf) < old.get(key, math.inf)]
    stricter += [key for key in ("pattern", "multipleOf", "not") if key in new and new[key] != old.get(key)]
    stricter += [key for key in ("enum", "const", "uniqueItems") if key in new and key not in old]
    if new.get("additionalProperties") is False and old.get("additionalProperties") is not False:
        stricter.append("additionalProperties")
    yield from (f"requests are restricted by {key}" for key in stricter)


def combination_breaks(old: list[Json], new: list[Json], kind: str, use: str, where: str) -> Iterator[str]:
    """Pairs each old part with the new part that differs least, so that their order is free."""
    unpaired = list(new)
    for part in old:
        candidates = [(list(schema_breaks(part, other, use, where)), other) for other in unpaired]
        if not candidates:
            yield f"{where}: {kind} lost a part"
            return
        breaks, closest = min(candidates, key=lambda candidate: len(candidate[0]))
        unpaired.remove(closest)
        yield from breaks
    for part in unpaired:
        if ("$ref" in part or "required" in part) if kind == "allOf" else use == RESPONSE:
            yield f"{where}: {kind} has a new part, {part.get('title', form(part))}"


def schema_breaks(old: Json, new: Json, use: str, where: str) -> Iterator[str]:
    """Does not follow references: each named schema is compared on its own."""
    if form(old) != form(new):
        yield f"{where}: changed from {form(old)} to {form(new)}"
        return
    if form(old) in COMBINATIONS:
        yield from combination_breaks(old[form(old)], new[form(old)], form(old), use, where)
    yield from (f"{where}: {it}" for it in value_breaks(old, new, use))
    for name, field in old.get("properties", {}).items():
        if name in new.get("properties", {}):
            yield from schema_breaks(field, new["properties"][name], use, f"{where}.{name}")
        else:
            yield f"{where}.{name}: is gone"
    was_required, is_required = set(old.get("required", [])), set(new.get("required", []))
    # A newly required field is a break in responses too, because a generated constructor gets another argument.
    yield from (f"{where}.{name}: is now required" for name in is_required - was_required)
    if use == RESPONSE:
        yield from (f"{where}.{name}: is no longer always present" for name in was_required - is_required)
    for key in ("items", "additionalProperties"):
        parts = [schema[key] if isinstance(schema.get(key), dict) else {} for schema in (old, new)]
        if any(parts):
            yield from schema_breaks(parts[0], parts[1], use, f"{where}[]")


def parts_of(document: Json, operation: Json) -> dict[tuple[str, str], Json]:
    """Parameters, bodies, statuses and headers, by their use and name. Each may have `schema` and `required`."""
    parts = {}
    for parameter in (resolve(document, it) for it in operation.get("parameters", [])):
        parts[REQUEST, f"{parameter['in']} parameter {parameter['name']}"] = parameter
    body = resolve(document, operation.get("requestBody", {}))
    parts[REQUEST, "body"] = body
    for media_type, content in body.get("content", {}).items():
        parts[REQUEST, f"body {media_type}"] = content
    for status, response in operation.get("responses", {}).items():
        response = parts[RESPONSE, f"response {status}"] = resolve(document, response)
        for name, part in {**response.get("content", {}), **response.get("headers", {})}.items():
            parts[RESPONSE, f"response {status} {name}"] = resolve(document, part)
    return parts


def operation_breaks(old: dict[tuple[str, str], Json], new: dict[tuple[str, str], Json], route: str) -> Iterator[str]:
    for (use, name), part in old.items():
        if (use, name) in new:
            yield from schema_breaks(part.get("schema", {}), new[use, name].get("schema", {}), use, f"{route} {name}")
        else:
            yield f"{route} {name}: is gone"
    for (use, name), part in new.items():
        if use == REQUEST and part.get("required") and not old.get((use, name), {}).get("required"):
            yield f"{route} {name}: is now required"
        if name.startswith("response 2") and (use, name) not in old:
            yield f"{route} {name}: is new"


def credentials(operation: Json) -> list[frozenset[str]]:
    """The alternatives that admit a caller, each as its schemes and scopes."""
    alternatives = operation["security"] or [{}]
    return [frozenset([*it, *(scope for scopes in it.values() for scope in scopes)]) for it in alternatives]


def access_breaks(old: dict[str, Json], new: dict[str, Json]) -> Iterator[str]:
    released = {name for operation in old.values() for needs in credentials(operation) for name in needs}
    for route, operation in new.items():
        # Users may get new operations: their tokens have no scopes.
        before = credentials(old[route]) if route in old else [frozenset(["user_token"])]
        for needs in credentials(operation):
            if needs <= released and not any(it <= needs for it in before):
                yield f"{route}: a new power needs a new scope, but {' '.join(sorted(needs)) or 'anybody'} reaches it"
        for needs in before if route in old else ():
            if not any(it <= needs for it in credentials(operation)):
                yield f"{route}: {' '.join(sorted(needs)) or 'anybody'} no longer reaches it"


def breaks(old: Json, new: Json) -> Iterator[str]:
    old_operations, new_operations = operations(old), operations(new)
    yield from access_breaks(old_operations, new_operations)
    used: dict[str, set[str]] = {REQUEST: set(), RESPONSE: set()}
    for route, operation in old_operations.items():
        parts = parts_of(old, operation)
        for (use, _), part in parts.items():
            references(old, part, used[use])
        if route not in new_operations:
            yield f"{route}: is gone"
            continue
        # Generators name methods by the id, and classes by the tags.
        for key in ("operationId", "tags"):
            if operation.get(key) != new_operations[route].get(key):
                yield f"{route}: {key} changed from {operation.get(key)} to {new_operations[route].get(key)}"
        yield from operation_breaks(parts, parts_of(new, new_operations[route]), route)
    for name, schema in old["components"]["schemas"].items():
        if name not in new["components"]["schemas"]:
            yield f"{name}: is gone"
            continue
        for use in [it for it in used if f"#/components/schemas/{name}" in used[it]] or list(used):
            yield from schema_breaks(schema, new["components"]["schemas"][name], use, name)
