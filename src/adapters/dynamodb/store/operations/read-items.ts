// Reads items by their keys. Several items are read at one moment.
import type { ByteString } from "../../../../base/index";
import type { Operation } from "../../../../dispatch/index";
import { allReady, loaded } from "../../../../kv/index";
import type { TableName } from "../rows/table";
import { STALE } from "./definitions";
import type { Definitions, Stale } from "./definitions";
import { jsonCodec } from "./json-codec";

export interface ItemRead {
  readonly table: TableName;
  readonly row: ByteString;
}

/** The output has the value of each row. */
export function readItems(
  definitions: Definitions,
): Operation<readonly ItemRead[], readonly (ByteString | null)[] | Stale> {
  return {
    name: "dynamodb.readItems",
    kind: "read",
    codec: jsonCodec(),
    targets: (reads) => reads,
    *run(rows, reads) {
      if ((yield* loaded(() => definitions.ofAll(rows, reads))) === null) return STALE;
      return yield* loaded(() => allReady(reads.map(({ row }) => rows.get(row))));
    },
  };
}
