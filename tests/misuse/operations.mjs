// The commands and the routes for users, as the router's OpenAPI document lists them, and how a move's data becomes a request.

import assert from "node:assert/strict";

import { Network, accepted } from "./cluster.mjs";
import { MOVES } from "./moves.mjs";

const document = accepted(await new Network().rest("", "GET /v1/openapi.json"));

const expand = (way) => way.replace("~", "/v1/conversations/{conversation_id}");
const withoutNames = (way) => expand(way).replaceAll(/\{\w+\}/g, "{}");

/** Each operation, with its description. `x-socket` is made from the table of commands. */
const OPERATIONS = new Map(Object.entries(document["x-socket"].commands));
for (const [path, methods] of Object.entries(document.paths).filter(([path]) => !path.startsWith("/v1/app/"))) {
  for (const [method, it] of Object.entries(methods))
    OPERATIONS.set(withoutNames(`${method.toUpperCase()} ${path}`), it);
}

export const WAYS = new Set(Object.values(MOVES).flatMap((move) => move.ways));

export function assertEveryOperationHasAMove() {
  const [listed, played] = [new Set(OPERATIONS.keys()), new Set(WAYS.values().map(withoutNames))];
  assert.deepEqual([...listed.difference(played)], [], "these have no move: add them to tests/misuse/moves.mjs");
  assert.deepEqual([...played.difference(listed)], [], "these are gone: remove them from tests/misuse/moves.mjs");
}

function needsTempId(schema) {
  if (schema?.$ref) return needsTempId(document.components.schemas[schema.$ref.split("/").pop()]);
  return Boolean(schema?.required?.includes("temp_id") || (schema?.allOf ?? schema?.oneOf)?.some(needsTempId));
}

/** @param {string} way */
export function takesTempId(way) {
  const operation = OPERATIONS.get(withoutNames(way));
  const body = operation?.requestBody?.content["application/json"].schema;
  return needsTempId(body ?? operation) || operation?.parameters?.some((it) => it.name === "temp_id");
}

/** Sends a command or a request. @param {import("./model.mjs").Person} person @param {Network} network */
export function perform(person, network, way, data, session = person.session) {
  if (!way.includes(" ")) return session.ask(way, data);
  const rest = { ...data };
  const request = expand(way).replaceAll(/\{(\w+)\}/g, (_, name) => {
    delete rest[name];
    return encodeURIComponent(data[name]);
  });
  if (OPERATIONS.get(withoutNames(way)).requestBody) return network.rest(person.token, request, rest);
  const query = new URLSearchParams(rest);
  return network.rest(person.token, query.size > 0 ? `${request}?${query}` : request);
}
