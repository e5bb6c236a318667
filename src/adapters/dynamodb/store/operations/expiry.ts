// Deletes the expired items in one page of a table. They are judged and deleted in one evaluation, so an item that a client has just
// renewed stays. The deletion is an ordinary one, with index entries and a stream record.
import { prefixEnd } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import type { Operation } from "../../../../dispatch/index";
import { loaded } from "../../../../kv/index";
import { Image, sourcePrefix } from "../rows/item-rows";
import type { TableName } from "../rows/table";
import { attributeOf } from "../values/attribute-values";
import { changeItem } from "./change-item";
import type { Definitions } from "./definitions";
import { jsonCodec } from "../../../../dispatch/index";

export interface ExpiryRequest {
  readonly group: number;
  readonly table: TableName;
  /** null at the start. */
  readonly from: ByteString | null;
}

export interface ExpiryPage {
  /** null at the end. */
  readonly next: ByteString | null;
  readonly keptRows: number;
}

const PAGE = { maxRows: 200, maxBytes: 256 * 1024 } as const;
/** As in DynamoDB, a time that is more than five years ago is taken for a mistake, such as a duration. */
const MAX_AGE_MS = 5 * 365.25 * 86_400_000;

function hasExpired(image: Image, attribute: string, nowMs: number): boolean {
  const ageMs = nowMs - 1000 * Number(attributeOf(image.item, attribute)?.N);
  return ageMs > 0 && ageMs <= MAX_AGE_MS;
}

export function expireItems(definitions: Definitions): Operation<ExpiryRequest, ExpiryPage> {
  return {
    name: "dynamodb.expireItems",
    kind: "remove",
    codec: jsonCodec(),
    targets: ({ group }) => [{ group }],
    *run(rows, request) {
      const table = yield* loaded(() => definitions.of(rows, request.table));
      const attribute = table?.ttlAttribute;
      if (table === null || attribute === undefined) return { next: null, keptRows: 0 };
      const prefix = sourcePrefix(table);
      const lower = request.from ?? prefix;
      // An item that a transaction has locked is left for the next search.
      rows.passLaterLocks();
      const { keys, values, next } = yield* loaded(() => rows.scan(lower, prefixEnd(prefix)!, PAGE));
      let keptRows = 0;
      keys.forEach((row, at) => {
        const before = Image.decode(values[at]!);
        const isDue = hasExpired(before, attribute, rows.nowMs) && rows.groupOf(row) === request.group;
        if (!isDue || rows.isRowLocked(row)) keptRows++;
        else changeItem(rows, { table, row, before, after: null, isExpiry: true }, at);
      });
      return { next: next ?? null, keptRows };
    },
  };
}
