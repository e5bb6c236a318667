// The operations on tables and items. Every node registers all of them.
import type { ClusterLevel, Eras } from "../../../../base/index";
import { addAccessKey, deleteAccessKey, listAccessKeys, readAccessKey } from "./access-keys";
import { backfillPage, isBackfilled } from "./backfill";
import { countItems } from "./count-items";
import { Definitions } from "./definitions";
import { expireItems, reviewItems } from "./expiry";
import { deleteGarbage } from "./garbage";
import { readItems } from "./read-items";
import { measurePage, readPage } from "./read-page";
import type { RoutesVersion } from "./routes-version";
import { readRecords, readShardEnd, trimStream } from "./streams";
import { deleteTable, listTables, readTable, writeTable } from "./tables";
import { deleteExpiredTokens } from "./tokens";
import { writeItems } from "./write-items";

export function tableOperations(routesVersion: RoutesVersion, eras: Eras, level: ClusterLevel) {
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
    writeItems: writeItems(definitions, level, "dynamodb.writeItems", "write"),
    /** The same for writes that only delete. */
    deleteItems: writeItems(definitions, level, "dynamodb.deleteItems", "remove"),
    backfillPage: backfillPage(definitions),
    isBackfilled: isBackfilled(routesVersion),
    deleteGarbage,
    deleteExpiredTokens,
    expireItems: expireItems(definitions),
    expireDueItems: reviewItems(definitions, "dynamodb.expireDueItems", "remove"),
    /** The same for items that are not due. Their rows grow. */
    hintExpiries: reviewItems(definitions, "dynamodb.hintExpiries", "write"),
    countItems: countItems(routesVersion),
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
