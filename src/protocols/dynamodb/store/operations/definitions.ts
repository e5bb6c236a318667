// Finds the definitions of tables within an operation. Every operation on items does that first, in its own group's copy. So it waits for
// a change of the table that is under way, and never relies on what the client's node believes.
import type { ByteString, Eras } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { allReady, notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { KeySet } from "../../../../database/routing/index";
import type { Catalog } from "../../../../database/routing/index";
import type { Table, TableName } from "../rows/table";
import { decodeTable, definitionRow } from "../rows/table-rows";

/** The output of an operation whose table or index is gone. It has changed nothing. */
export const STALE = "stale";
export type Stale = typeof STALE;

/** The parts that the operations on one node share. */
export interface OperationScope {
  readonly definitions: Definitions;
  readonly routesVersion: RoutesVersion;
  readonly eras: Eras;
  readonly isRecovering: () => boolean;
}

const MAX_DECODED = 4096;

export class Definitions {
  /** Saves decoding. An entry counts only while the row has the same bytes. */
  private readonly decoded = new Map<string, { readonly value: ByteString; readonly table: Table }>();

  named(rows: Rows, name: string): Table | null | NotReady {
    const value = rows.get(definitionRow(name));
    if (value === notReady || value === null) return value;
    const known = this.decoded.get(name);
    if (known?.value === value) return known.table;
    if (this.decoded.size >= MAX_DECODED) this.decoded.clear();
    const table = decodeTable(value);
    this.decoded.set(name, { value, table });
    return table;
  }

  /** null if the table was deleted, even if another one has taken its name. */
  of(rows: Rows, { name, id }: TableName): Table | null | NotReady {
    const table = this.named(rows, name);
    return table === notReady || table?.id === id ? table : null;
  }

  /** The table of each request. null if one is gone. */
  ofAll(rows: Rows, requests: readonly { readonly table: TableName }[]): readonly Table[] | null | NotReady {
    const tables = allReady(requests.map(({ table }) => this.of(rows, table)));
    if (tables === notReady) return notReady;
    return tables.every((table) => table !== null) ? tables : null;
  }
}

/**
 * A read of all groups must get each slot exactly once, although keys move. So each group names the version of the catalog that describes its
 * slots, and the reader tries again until all name its own version. During a cutover, the catalog is behind the two groups. They answer
 * `NO_VERSION` for those few milliseconds.
 */
export const NO_VERSION = 0;

export type RoutesVersion = (rows: Rows, group: number | null) => number;

export function routesVersionBy(catalogOf: () => Catalog, hasRoutes: () => boolean): RoutesVersion {
  const judged = new WeakMap<KeySet, { readonly catalog: Catalog; readonly agrees: boolean }>();
  return ({ ownedKeys }, group) => {
    const catalog = catalogOf();
    if (group === null) return catalog.version;
    if (ownedKeys === undefined) return hasRoutes() ? catalog.version : NO_VERSION;
    let verdict = judged.get(ownedKeys);
    if (verdict?.catalog !== catalog) {
      verdict = { catalog, agrees: KeySet.ofGroup(catalog, group).slots.join() === ownedKeys.slots.join() };
      judged.set(ownedKeys, verdict);
    }
    return verdict.agrees ? catalog.version : NO_VERSION;
  };
}
