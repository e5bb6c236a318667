// The settings of CreateTable and UpdateTable: key schemas, indexes and capacities, from a request to a definition.
import { resourceName } from "../../requests/names";
import { flag, integer, list, oneOf, required, struct, text } from "../../requests/shapes";
import type { Struct, ValueOf } from "../../requests/shapes";
import { NEW_ID, invalid, invalidParameter } from "../../store/index";
import type { Capacity, DynamoError, Index, KeySchema, ScalarType, Table } from "../../store/index";
import { STREAM_SPECIFICATION } from "../streams/stream-settings";

export const MAX_INDEXES = { local: 5, global: 20 } as const;
/** Only `DescribeLimits` shows it, and capacities must not exceed it. */
export const MAX_UNITS = 1_000_000_000;
const MAX_INCLUDED = 100;
/** In each part of a global index's key. */
const MAX_KEY_ATTRIBUTES = 4;

const attributeName = text({ min: 1, max: 255 });
const KEY_ELEMENT = struct({
  AttributeName: required(attributeName),
  KeyType: required(oneOf("HASH", "RANGE")),
});
type KeyElement = ValueOf<typeof KEY_ELEMENT>;

export function keySchemaShape(max: number) {
  const show = ({ AttributeName, KeyType }: KeyElement): string =>
    `KeySchemaElement(attributeName=${AttributeName}, keyType=${KeyType})`;
  return required(list(KEY_ELEMENT, { min: 1, max, show }));
}

export const ATTRIBUTE_DEFINITIONS = list(
  struct({ AttributeName: required(attributeName), AttributeType: required(oneOf("B", "N", "S")) }),
);

const units = integer({ min: 1, max: MAX_UNITS });
export const CAPACITY = {
  ProvisionedThroughput: struct({ WriteCapacityUnits: required(units), ReadCapacityUnits: required(units) }),
  // -1 removes a maximum.
  OnDemandThroughput: struct({
    MaxReadRequestUnits: integer({ min: -1 }),
    MaxWriteRequestUnits: integer({ min: -1 }),
  }),
  WarmThroughput: struct({ ReadUnitsPerSecond: units, WriteUnitsPerSecond: units }),
};

export const TABLE_SETTINGS = {
  BillingMode: oneOf("PROVISIONED", "PAY_PER_REQUEST"),
  ...CAPACITY,
  TableClass: oneOf("STANDARD", "STANDARD_INFREQUENT_ACCESS"),
  DeletionProtectionEnabled: flag,
  StreamSpecification: STREAM_SPECIFICATION,
  SSESpecification: struct({ Enabled: flag }),
};

const INDEX = {
  IndexName: required(resourceName),
  Projection: required(
    struct({
      ProjectionType: oneOf("ALL", "INCLUDE", "KEYS_ONLY"),
      NonKeyAttributes: list(attributeName, { min: 1, max: 20 }),
    }),
  ),
};
export const LOCAL_INDEX = struct({ ...INDEX, KeySchema: keySchemaShape(2) });
export const GLOBAL_INDEX = struct({
  ...INDEX,
  KeySchema: keySchemaShape(2 * MAX_KEY_ATTRIBUTES),
  ...CAPACITY,
});

export function onlyAtAws(feature: string): DynamoError {
  return invalid(`${feature} is a feature of AWS that Basalt does not have.`);
}

export function checkEncryption({ SSESpecification }: Partial<Struct<typeof TABLE_SETTINGS>>): void {
  if (SSESpecification?.Enabled === true) throw onlyAtAws("Encryption with a KMS key (SSESpecification)");
}

export type AttributeTypes = ReadonlyMap<string, ScalarType>;

export function attributeTypesOf(definitions: ValueOf<typeof ATTRIBUTE_DEFINITIONS>): AttributeTypes {
  const types = new Map(
    definitions.map(({ AttributeName, AttributeType }) => [AttributeName, AttributeType]),
  );
  if (types.size < definitions.length) throw invalid("Cannot have two attributes with the same name");
  return types;
}

export function keySchemaOf(
  elements: readonly KeyElement[],
  types: AttributeTypes,
  isGlobal = false,
): KeySchema {
  const names = elements.map(({ AttributeName }) => AttributeName);
  if (!names.every((name) => types.has(name)))
    throw invalidParameter(
      `Some index key attributes are not defined in AttributeDefinitions. Keys: [${names.join(", ")}], AttributeDefinitions: [${[...types.keys()].slice(0, 200).join(", ")}]`,
    );
  if (new Set(names).size < names.length)
    throw invalid("Both the Hash Key and the Range Key element in the KeySchema have the same name");
  if (elements[0]?.KeyType !== "HASH")
    throw invalid("Invalid KeySchema: The first KeySchemaElement is not a HASH key type");
  const hashes = elements.filter(({ KeyType }) => KeyType === "HASH").length;
  if (hashes > 1 && !isGlobal)
    throw invalid("Invalid KeySchema: The second KeySchemaElement is not a RANGE key type");
  if (elements.slice(hashes).some(({ KeyType }) => KeyType === "HASH"))
    throw invalid("Invalid KeySchema: All HASH key attributes must precede the RANGE key attributes");
  if (Math.max(hashes, names.length - hashes) > MAX_KEY_ATTRIBUTES)
    throw invalid(
      `Invalid KeySchema: A key can have ${MAX_KEY_ATTRIBUTES} HASH and ${MAX_KEY_ATTRIBUTES} RANGE attributes`,
    );
  const attributes = names.map((name) => ({ name, type: types.get(name)! }));
  return { partition: attributes.slice(0, hashes), sort: attributes.slice(hashes) };
}

export const NO_CAPACITY: Capacity = { readUnits: 0, writeUnits: 0 };

/** Applies the capacities that a request gives. */
export function withCapacity(capacity: Capacity, request: Partial<Struct<typeof CAPACITY>>): Capacity {
  const { ProvisionedThroughput: provisioned, OnDemandThroughput: onDemand, WarmThroughput: warm } = request;
  const zero = Object.entries(onDemand ?? {}).find(([, maximum]) => maximum === 0)?.[0];
  if (zero !== undefined)
    throw invalidParameter(`Requested ${zero} for OnDemandThroughput is outside of valid range`);
  return {
    ...capacity,
    readUnits: provisioned?.ReadCapacityUnits ?? capacity.readUnits,
    writeUnits: provisioned?.WriteCapacityUnits ?? capacity.writeUnits,
    maxReadUnits: onDemand?.MaxReadRequestUnits ?? capacity.maxReadUnits,
    maxWriteUnits: onDemand?.MaxWriteRequestUnits ?? capacity.maxWriteUnits,
    warmReadUnits: warm?.ReadUnitsPerSecond ?? capacity.warmReadUnits,
    warmWriteUnits: warm?.WriteUnitsPerSecond ?? capacity.warmWriteUnits,
  };
}

export function indexOf(
  kind: Index["kind"],
  request: ValueOf<typeof LOCAL_INDEX> & Partial<Struct<typeof CAPACITY>>,
  types: AttributeTypes,
): Index {
  const key = keySchemaOf(request.KeySchema, types, kind === "global");
  const { ProjectionType: projection, NonKeyAttributes: included } = request.Projection;
  if (projection === undefined) throw invalidParameter("Unknown ProjectionType: null");
  if ((projection === "INCLUDE") !== (included !== undefined))
    throw invalidParameter(
      `ProjectionType is ${projection}, but NonKeyAttributes is ${included ? "" : "not "}specified`,
    );
  if (new Set(included).size < (included?.length ?? 0))
    throw invalid("Cannot have two attributes with the same name");
  const capacity = withCapacity(NO_CAPACITY, request);
  return {
    name: request.IndexName,
    id: NEW_ID,
    kind,
    key,
    projection,
    included: included ?? [],
    capacity,
    isBackfilling: false,
  };
}

/** Throws a DynamoError unless the indexes and capacities of a new definition fit together. */
export function checkTable({ indexes, billing, capacity }: Table): void {
  const repeated = indexes.find(({ name }, at) => indexes.findIndex((other) => other.name === name) < at);
  if (repeated !== undefined) throw invalidParameter(`Duplicate index name: ${repeated.name}`);
  if (indexes.flatMap(({ included }) => included).length > MAX_INCLUDED)
    throw invalidParameter(`Number of projected attributes in all indexes exceeds limit of ${MAX_INCLUDED}`);
  const isProvisioned = billing === "PROVISIONED";
  if (isProvisioned && capacity.readUnits === 0)
    throw invalidParameter(
      "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED",
    );
  if (!isProvisioned && capacity.readUnits > 0)
    throw invalidParameter(
      "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST",
    );
  checkMaximums(capacity, isProvisioned, "");
  for (const index of indexes) {
    checkMaximums(index.capacity, isProvisioned, ` for index : ${index.name}`);
    if (index.kind === "local" || isProvisioned === index.capacity.readUnits > 0) continue;
    throw invalidParameter(
      isProvisioned
        ? `ProvisionedThroughput must be specified for index: ${index.name}`
        : `ProvisionedThroughput should not be specified for index: ${index.name} when BillingMode is PAY_PER_REQUEST`,
    );
  }
}

function checkMaximums(
  { maxReadUnits = 0, maxWriteUnits = 0 }: Capacity,
  isProvisioned: boolean,
  owner: string,
): void {
  if (!isProvisioned || Math.max(maxReadUnits, maxWriteUnits) <= 0) return;
  throw invalidParameter(
    `Max${maxReadUnits > 0 ? "Read" : "Write"}RequestUnits for OnDemandThroughput${owner} cannot be specified when the table BillingMode is PROVISIONED`,
  );
}
