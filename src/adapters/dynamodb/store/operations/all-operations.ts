// The operations on tables and items. Every node registers all of them.
import type { Eras } from "../../../../base/index";
import { addAccessKey, deleteAccessKey, listAccessKeys, readAccessKey } from "./access-keys";
import { backfillPage, isBackfilled } from "./backfill";
import { Definitions } from "./definitions";
import { expireItems } from "./expiry";
import { deleteGarbage } from "./garbage";
import { readItems } from "./read-items";
import { measurePage, readPage } from "./read-page";
import type { RoutesVersion } from "./routes-version";
import { readRecords, readShardEnd, trimStream } from "./streams";
import { deleteTable, listTables, readTable, writeTable } from "./tables";
import { deleteExpiredTokens } from "./tokens";
import { writeItems } from "./write-items";

export function tableOperations(routesVersion: RoutesVersion, eras: Eras) {
  const definitions = new Definitions();
  const pages = readPage(definitions, routesVersion);
  return {
    readTable: readTable(definitions),
    listTables,
    writeTable,
    deleteTable,
    readItems: readItems(definitions),
    readPage: pages,
    measurePage: measurePage(pages),
    writeItems: writeItems(definitions, "dynamodb.writeItems", "write"),
    /** The same for writes that only delete. */
    deleteItems: writeItems(definitions, "dynamodb.deleteItems", "remove"),
    backfillPage: backfillPage(definitions),
    isBackfilled: isBackfilled(routesVersion),
    deleteGarbage,
    deleteExpiredTokens,
    expireItems: expireItems(definitions),
    readShardEnd: readShardEnd(definitions, routesVersion),
    readRecords: readRecords(definitions, routesVersion),
    trimStream: trimStream(eras),
    readAccessKey,
    listAccessKeys,
    addAccessKey,
    deleteAccessKey,
  } as const;
}

export type TableOperations = ReturnType<typeof tableOperations>;
