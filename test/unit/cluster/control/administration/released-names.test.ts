// Protects the released names of administration, in gRPC and HTTP. Each line of the vectors is a subject, a tab, and facts about it.
// New facts may appear, and belong into the file when they are released. No fact may disappear.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Namespace, Service, Type, parse } from "protobufjs";
import { MANAGER_ROUTES } from "../../../../../src/protocols/http/manager/operation-routes";
import { statusOf } from "../../../../../src/protocols/http/server/route";
import { OPERATIONS, protoFiles } from "../../../../../src/cluster/control/index";
import { schemaText } from "../../../../../src/cluster/peers/index";
import type { AdminOperation } from "../../../../../src/cluster/control/index";
import type { Schema } from "../../../../integration/docs/client-source";

type Facts = readonly [subject: string, facts: string[]];

const VECTORS = join(__dirname, "../../../../../../test/vectors/administration.txt");

function grpcFacts(space: Namespace): Facts[] {
  const methods = space instanceof Service ? space.methodsArray : [];
  const fields = space instanceof Type ? space.fieldsArray : [];
  const facts = [
    ...methods.map(({ name, requestType, responseType }) => `${name}(${requestType}):${responseType}`),
    ...fields.map(({ id, name, type, repeated }) => `${id}=${name}:${type}${repeated ? "[]" : ""}`),
  ];
  const nested = space.nestedArray.filter((each) => each instanceof Namespace);
  return [[space.fullName, facts], ...nested.flatMap(grpcFacts)];
}

function jsonFacts(path: string, { type, anyOf, items, properties }: Schema = {}): string[] {
  if (anyOf !== undefined) return anyOf.flatMap((each) => jsonFacts(path, each));
  if (items !== undefined) return jsonFacts(`${path}[]`, items);
  if (properties === undefined) return type === undefined ? [] : [`${path}:${type}`];
  return Object.entries(properties).flatMap(([name, each]) => jsonFacts(`${path}.${name}`, each));
}

test("every released service, message and route keeps its names, numbers and types", () => {
  const texts = [...protoFiles().values(), schemaText("raft-admin.proto"), schemaText("distribution.proto")];
  const routes = MANAGER_ROUTES.map((route): Facts => {
    const { method, path, name, right, action = "unaudited", query, body, reply } = route;
    const fields = [jsonFacts("query", query), jsonFacts("body", body), jsonFacts("", reply)].flat();
    return [`${method} ${path}`, [name, right, action, String(statusOf(route)), ...fields]];
  });
  const current = new Map([...texts.flatMap((text) => grpcFacts(parse(text).root)), ...routes]);
  const lines = readFileSync(VECTORS, "utf8").trim().split("\n");
  const lost = lines.flatMap((line) => {
    const [subject, facts] = line.split("\t") as [string, string];
    const missing = facts.split(" ").filter((fact) => current.get(subject)?.includes(fact) !== true);
    return missing.map((fact) => `${subject}: ${fact}`);
  });
  expect(lost).toEqual([]);
});

test("the audit log has one name for both operations that resume writes", () => {
  const { resumeWrites, cancelSwitch }: Readonly<Record<string, AdminOperation>> = OPERATIONS;
  expect(resumeWrites.audit!({}, {})).toEqual(cancelSwitch.audit!({}, {}));
});
