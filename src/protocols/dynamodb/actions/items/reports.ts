// The optional parts of replies: consumed capacity, and the sizes of item collections.
import { oneOf } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import { keyPart, partitionPrefix, pickAttributes } from "../../store/index";
import type { Flow, Index, Item, Table, Units } from "../../store/index";
import type { Call } from "../call";

export const RETURN_CAPACITY = { ReturnConsumedCapacity: oneOf("INDEXES", "TOTAL", "NONE") };
export const RETURN_METRICS = { ReturnItemCollectionMetrics: oneOf("SIZE", "NONE") };

export type Detail = ValueOf<typeof RETURN_CAPACITY.ReturnConsumedCapacity> | undefined;

/** The capacity units that DynamoDB would charge for reading this number of bytes. */
export function readUnits(bytes: number, isConsistent: boolean | undefined, index?: Index): Units {
  const units = Math.max(1, Math.ceil(bytes / 4096)) / (isConsistent === true ? 1 : 2);
  if (index === undefined) return { table: units, indexes: [] };
  return { table: 0, indexes: [{ name: index.name, kind: index.kind, units }] };
}

export function wantsCapacity(detail: Detail): boolean {
  return detail === "TOTAL" || detail === "INDEXES";
}

/** Adds up units by table and index. */
export class ConsumedCapacity {
  private readonly tables = new Map<string, Units[]>();

  constructor(
    private readonly detail: Detail,
    /** A transaction costs twice as much, and its reply repeats the units in this field. */
    private readonly transactionField?: "ReadCapacityUnits" | "WriteCapacityUnits",
  ) {}

  add(table: string, units: Units | undefined): this {
    if (units !== undefined && wantsCapacity(this.detail))
      this.tables.set(table, [...(this.tables.get(table) ?? []), units]);
    return this;
  }

  /** undefined unless the client has asked for it. */
  get all(): readonly Json[] | undefined {
    if (!wantsCapacity(this.detail)) return undefined;
    return [...this.tables].map(([name, parts]) => this.report(name, parts));
  }

  get only(): Json | undefined {
    return this.all?.[0];
  }

  private report(name: string, parts: readonly Units[]): Json {
    const { transactionField } = this;
    const shown = (units: number): Json => ({
      CapacityUnits: units,
      ...(transactionField && { [transactionField]: units }),
    });
    const ofTable = parts.reduce((sum, { table }) => sum + table, 0) * (transactionField ? 2 : 1);
    const ofIndexes = parts.flatMap(({ indexes }) => indexes);
    const total = { TableName: name, ...shown(ofIndexes.reduce((sum, { units }) => sum + units, ofTable)) };
    if (this.detail !== "INDEXES") return total;
    const byName = (wanted: Index["kind"]): Json | undefined => {
      const sums = new Map<string, number>();
      for (const { name, kind, units } of ofIndexes)
        if (kind === wanted) sums.set(name, (sums.get(name) ?? 0) + units);
      return sums.size === 0
        ? undefined
        : Object.fromEntries([...sums].map(([index, sum]) => [index, shown(sum)]));
    };
    return {
      ...total,
      Table: shown(ofTable),
      LocalSecondaryIndexes: byName("local"),
      GlobalSecondaryIndexes: byName("global"),
    };
  }
}

const GiB = 2 ** 30;

/** By table, one entry for each partition that was written. Only tables with local indexes have item collections. */
export function* collectionMetrics(
  call: Call,
  detail: "SIZE" | "NONE" | undefined,
  written: readonly { readonly table: Table; readonly key: Item }[],
): Flow<Readonly<Record<string, readonly Json[]>> | undefined> {
  if (detail !== "SIZE") return undefined;
  const metrics = new Map<string, Json[]>();
  const seen = new Set<string>();
  for (const { table, key } of written) {
    const locals = table.indexes.filter(({ kind }) => kind === "local");
    const { name } = table.key.partition[0]!;
    const partition = keyPart(key[name]!);
    if (locals.length === 0 || seen.has(`${table.id} ${partition}`)) continue;
    seen.add(`${table.id} ${partition}`);
    let bytes = 0;
    for (const index of [undefined, ...locals])
      bytes += (yield* call.scope.sizes.of(
        call,
        table,
        index,
        partitionPrefix(index ?? table, partition),
        true,
      )).bytes;
    const lower = Math.floor(bytes / GiB);
    const entry = { ItemCollectionKey: pickAttributes(key, [name]), SizeEstimateRangeGB: [lower, lower + 1] };
    metrics.set(table.name, [...(metrics.get(table.name) ?? []), entry]);
  }
  return metrics.size === 0 ? undefined : Object.fromEntries(metrics);
}
