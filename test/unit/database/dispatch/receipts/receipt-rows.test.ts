import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  decodeRow,
  encodeFloors,
  encodeReceipts,
  floorsKey,
  receiptsKey,
} from "../../../../../src/database/dispatch/receipts/receipt-rows";
import type { ReceiptRow } from "../../../../../src/database/dispatch/receipts/receipt-rows";
import { textOf, vectorsFolder } from "../../../vectors";

const VECTORS = JSON.parse(readFileSync(join(vectorsFolder(), "receipts.json"), "utf8")) as {
  key: string;
  value: string;
  row: ReceiptRow;
}[];

test.each(VECTORS)("the row $key is written and read as in its vector", ({ key, value, row }) => {
  const written =
    "floors" in row
      ? [floorsKey(row.node), encodeFloors(row.floors)]
      : [receiptsKey(row.node, row.process, row.number), encodeReceipts(row.receipts, 1000)];
  expect(written).toEqual([textOf(key), textOf(value)]);
  expect(decodeRow(textOf(key), textOf(value))).toEqual(row);
});

test.each(VECTORS)("the row $key is refused if it is cut short or has a later format", ({ key, value }) => {
  for (const damaged of [value.slice(0, -2), `02${value.slice(2)}`])
    expect(() => decodeRow(textOf(key), textOf(damaged))).toThrow(/format that this release does not know/);
});
