"""The OpenAPI check finds each kind of break, and lets additions pass."""

import json
import unittest
from pathlib import Path

from openapi import breaks

RELEASED = (Path(__file__).parents[1] / "releases/0.6.0/openapi.json").read_text()
SCHEMAS = "components schemas"
LIST = "paths /v1/conversations get"
AUDIT = "paths /v1/app/audit get"
GONE = object()


def key(*scopes):
    return [{"api_key": [scope]} for scope in scopes]


# Each case maps the paths of values to their new values.
ADDITIONS = [
    {},
    {f"{SCHEMAS} Event properties x": {"type": "string"}, f"{SCHEMAS} X": {"type": "string"}},
    {f"{SCHEMAS} NewMessage oneOf 0 properties x": {"type": "string"}},
    {f"{SCHEMAS} NewMessage oneOf 0 properties content maxLength": 99_999},
    {f"{SCHEMAS} NewMessage oneOf 0 required": ["temp_id"]},
    {f"{SCHEMAS} Event description": "Other words"},
    {"paths /x": {"get": {"security": [{"user_token": []}]}}},
    {"paths /x": {"get": {"security": key("x:read")}}},
    {f"{AUDIT} security": key("audit:read", "x:read")},
]
BREAKS = {
    "Event.content: is gone": {f"{SCHEMAS} Event properties content": GONE},
    "Event.seq: is no longer always present": {f"{SCHEMAS} Event required": []},
    "Event.seq: changed from Seq to a plain schema": {f"{SCHEMAS} Event properties seq": {"type": "integer"}},
    "Seq: the type changed from integer to string": {f"{SCHEMAS} Seq type": "string"},
    "Event: is gone": {f"{SCHEMAS} Event": GONE},
    "Event: changed from a plain schema to allOf": {f"{SCHEMAS} Event": {"allOf": []}},
    "NewMessage.x: is now required": {f"{SCHEMAS} NewMessage oneOf 0 required": ["temp_id", "content", "x"]},
    "restricted by maxLength": {f"{SCHEMAS} NewMessage oneOf 0 properties content maxLength": 1},
    "NewMessage: oneOf lost a part": {f"{SCHEMAS} NewMessage oneOf 1": GONE},
    "DevicePlatform: the value ios is gone": {f"{SCHEMAS} DevicePlatform enum": ["x"]},
    "DevicePlatform: a response can have the new value x": {f"{SCHEMAS} DevicePlatform enum": ["x"]},
    "GET /v1/conversations: is gone": {LIST: GONE},
    "operationId changed from list_conversations to x": {f"{LIST} operationId": "x"},
    "query parameter limit: is gone": {f"{LIST} parameters": []},
    "query parameter x: is now required": {f"{LIST} parameters": [{"in": "query", "name": "x", "required": True}]},
    "response 200: is gone": {f"{LIST} responses 200": GONE},
    "GET /x: a new power needs a new scope": {"paths /x": {"get": {"security": key("users:read")}}},
    "anybody reaches it": {"paths /x": {"get": {}}},
    "audit: a new power needs a new scope": {f"{AUDIT} security": key("audit:read", "users:read")},
    "api_key audit:read no longer reaches it": {f"{AUDIT} security": key("x:read")},
}


def breaks_after(changes):
    document = json.loads(RELEASED)
    for path, value in changes.items():
        *parents, last = (int(part) if len(part) == 1 and part.isdigit() else part for part in path.split())
        target = document
        for part in parents:
            target = target[part]
        if value is GONE:
            del target[last]
        else:
            target[last] = value
    return list(breaks(json.loads(RELEASED), document))


class Changes(unittest.TestCase):
    def test_additions_to_the_api_are_not_reported_as_breaking(self):
        for changes in ADDITIONS:
            with self.subTest(changes):
                self.assertEqual(breaks_after(changes), [])

    def test_each_kind_of_breaking_change_is_reported(self):
        for expected, changes in BREAKS.items():
            with self.subTest(expected):
                self.assertIn(expected, "\n".join(breaks_after(changes)))


if __name__ == "__main__":
    unittest.main()
