// The primary key of a table, as `--key` writes it, and as the DynamoDB API does.
import { badOption } from "../../base/config/index";

export interface TypedName {
  readonly name: string;
  readonly type: string;
}

export interface TableKey {
  /** The partition key, and the sort key if there is one. */
  readonly primary: readonly TypedName[];
  /** All attributes with a fixed type. The keys of indexes are among them. */
  readonly defined: readonly TypedName[];
}

export interface KeyDescription {
  readonly AttributeDefinitions: readonly {
    readonly AttributeName: string;
    readonly AttributeType: string;
  }[];
  readonly KeySchema: readonly { readonly AttributeName: string; readonly KeyType: string }[];
}

/** Throws BasaltError BAD_OPTION. */
export function parseKey(text: string): TableKey {
  if (!/^[^,]+:[SNB](?:,[^,]+:[SNB])?$/.test(text))
    throw badOption(
      "Invalid --key: expected one or two attributes with their types, such as id:S or id:S,day:N.",
    );
  const primary = text.split(",").map((part) => ({ name: part.slice(0, -2), type: part.slice(-1) }));
  return { primary, defined: primary };
}

export function keyText({ primary }: TableKey): string {
  return primary.map(({ name, type }) => `${name}:${type}`).join(",");
}

export function keyOfDescription({ AttributeDefinitions, KeySchema }: KeyDescription): TableKey {
  const defined = AttributeDefinitions.map((each) => ({
    name: each.AttributeName,
    type: each.AttributeType,
  }));
  const primary = KeySchema.flatMap(({ AttributeName }) =>
    defined.filter(({ name }) => name === AttributeName),
  );
  return { primary, defined };
}

export function descriptionOfKey({ primary }: TableKey): KeyDescription {
  return {
    AttributeDefinitions: primary.map(({ name, type }) => ({ AttributeName: name, AttributeType: type })),
    KeySchema: primary.map(({ name }, at) => ({ AttributeName: name, KeyType: at === 0 ? "HASH" : "RANGE" })),
  };
}
