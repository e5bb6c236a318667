// The names of shards, and the times of their changes. Each fact is a row of its own, so it can be written without a read. README.md has the formats.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Catalog, CatalogChange } from "../../../database/routing/index";
import { MetaField, getU32String, metaKey, u32String } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { rowsBelow } from "../group-rows";

/** Shards from before cluster level 4 lack them. */
export interface ShardFacts {
  /** ASCII. */
  readonly name?: string;
  readonly createdMs?: number;
  /** The latest change of the catalog that has concerned the shard. */
  readonly changed?: { readonly atMs: number; readonly version: number };
  /** The latest change of its status, and their number. */
  readonly status?: { readonly atMs: number; readonly count: number };
}

const FACTS = ["createdMs", "changed", "name", "status"] as const;
const PREFIX = metaKey(MetaField.shardFacts);
const FORMAT = "\x01";

type Row = readonly [key: ByteString, value: ByteString | undefined];

export function factKey(group: number, fact: keyof ShardFacts): ByteString {
  return PREFIX + u32String(group) + String.fromCharCode(FACTS.indexOf(fact));
}

export function factRow<Fact extends keyof ShardFacts>(
  group: number,
  fact: Fact,
  value: NonNullable<ShardFacts[Fact]>,
): readonly [ByteString, ByteString] {
  return [factKey(group, fact), FORMAT + JSON.stringify(value)];
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeFact(value: ByteString): unknown {
  if (!value.startsWith(FORMAT))
    throw new BasaltError("CORRUPT_ROW", "A fact about a shard has an unknown format.");
  return JSON.parse(value.slice(FORMAT.length));
}

/** The rows that go with a change of the catalog. Those of a removed group are deleted. */
export function factsOfChange(before: Catalog, change: CatalogChange, atMs: number): readonly Row[] {
  const routes = [...change.routes, ...change.orderedRoutes];
  const replaced = new Set([
    ...routes.map(({ id }) => id),
    ...change.deletedRoutes,
    ...change.deletedOrderedRoutes,
  ]);
  const losers = [...before.routes, ...before.orderedRoutes].filter(({ id }) => replaced.has(id));
  const touched = new Set([
    ...[...routes, ...losers].map(({ group }) => group),
    ...change.groups.map(({ id }) => id),
  ]);
  const removed = new Set(change.groups.filter(({ isRemoved }) => isRemoved).map(({ id }) => id));
  return [...touched].flatMap((group): readonly Row[] => {
    if (removed.has(group)) return FACTS.map((fact) => [factKey(group, fact), undefined]);
    const changed = factRow(group, "changed", { atMs, version: before.version + 1 });
    const isNew = group >= before.nextGroup;
    return isNew ? [changed, factRow(group, "createdMs", atMs)] : [changed];
  });
}

/** As this node has applied them. */
export function readShardFacts(storage: Pick<Storage, "scan">): ReadonlyMap<number, ShardFacts> {
  const facts = new Map<number, ShardFacts>();
  for (const [key, value] of rowsBelow(storage, PREFIX)) {
    const group = getU32String(key, PREFIX.length);
    facts.set(group, { ...facts.get(group), [FACTS[key.charCodeAt(key.length - 1)]!]: decodeFact(value) });
  }
  return facts;
}
