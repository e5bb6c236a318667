// The operations on tables and items. Every node registers all of them.
import type { Eras } from "../../../../base/primitives/index";
import { jsonCodec } from "../../../../database/dispatch/index";
import type { Operation, Rows } from "../../../../database/dispatch/index";
import type { Steps } from "../../../../database/kv/index";
import { FIRST_GROUP } from "../../../../database/routing/index";
import { addAccessKey, deleteAccessKey, listAccessKeys, readAccessKey } from "./access-keys";
import { backfillPage, isBackfilled } from "./backfill";
import { Definitions } from "./definitions";
import type { OperationScope, RoutesVersion } from "./definitions";
import { expireItems, reviewItems } from "./expiry";
import { deleteGarbage } from "./garbage";
import { readItems } from "./read-items";
import type { ItemRead } from "./read-items";
import { countItems, measurePage, readPage } from "./read-page";
import type { PageRequest } from "./read-page";
import { readRecords, readShardEnd, trimStream } from "./streams";
import { listTables, readTable, writeTable } from "./tables";
import { deleteExpiredTokens } from "./tokens";
import { writeItems } from "./write-items";
import type { Writes } from "./write-items";

type Targets<In> = Operation<In, unknown>["targets"];

const firstGroup = () => [{ group: FIRST_GROUP }];
const allGroups = () => ["allGroups"] as const;
const namedGroup = ({ group }: { readonly group: number }) => [{ group }];
const ofPage: Targets<PageRequest> = ({ group, lower }) => [group === null ? { row: lower } : { group }];
const ofWrites: Targets<Writes> = ({ writes, token }) => (token === undefined ? writes : [...writes, token]);

export function tableOperations(routesVersion: RoutesVersion, eras: Eras, isRecovering: () => boolean) {
  const scope = { definitions: new Definitions(), routesVersion, eras, isRecovering };
  const define = <In, Out>(
    name: string,
    kind: Operation<In, Out>["kind"],
    targets: Targets<NoInfer<In>>,
    run: (rows: Rows, input: In, scope: OperationScope) => Steps<Out>,
    marks: { readonly isClientWrite?: true } = {},
  ): Operation<In, Out> => {
    return {
      name: `dynamodb.${name}`,
      kind,
      ...marks,
      codec: jsonCodec(),
      targets,
      run: (rows, input) => run(rows, input, scope),
    };
  };
  const ofClient = { isClientWrite: true } as const;
  return {
    readTable: define("readTable", "read", firstGroup, readTable),
    listTables: define("listTables", "read", firstGroup, listTables),
    writeTable: define("writeTable", "write", allGroups, writeTable),
    /** The same for deletions, which also run while disks are short. */
    deleteTable: define("deleteTable", "remove", allGroups, writeTable, ofClient),
    readItems: define("readItems", "read", (reads: readonly ItemRead[]) => reads, readItems),
    readPage: define("readPage", "read", ofPage, readPage),
    measurePage: define("measurePage", "read", ofPage, measurePage),
    writeItems: define("writeItems", "write", ofWrites, writeItems, ofClient),
    /** The same for writes that only delete. */
    deleteItems: define("deleteItems", "remove", ofWrites, writeItems, ofClient),
    backfillPage: define("backfillPage", "write", namedGroup, backfillPage),
    isBackfilled: define("isBackfilled", "read", namedGroup, isBackfilled),
    deleteGarbage: define("deleteGarbage", "remove", namedGroup, deleteGarbage),
    deleteExpiredTokens: define("deleteExpiredTokens", "remove", namedGroup, deleteExpiredTokens),
    expireItems: define("expireItems", "remove", namedGroup, expireItems),
    expireDueItems: define("expireDueItems", "remove", namedGroup, reviewItems),
    /** The same for items that are not due. Their rows grow. */
    hintExpiries: define("hintExpiries", "write", namedGroup, reviewItems),
    countItems: define("countItems", "read", namedGroup, countItems),
    readShardEnd: define("readShardEnd", "read", namedGroup, readShardEnd),
    readRecords: define("readRecords", "read", namedGroup, readRecords),
    trimStream: define("trimStream", "remove", namedGroup, trimStream),
    readAccessKey: define("readAccessKey", "read", firstGroup, readAccessKey),
    listAccessKeys: define("listAccessKeys", "read", firstGroup, listAccessKeys),
    addAccessKey: define("addAccessKey", "write", firstGroup, addAccessKey),
    deleteAccessKey: define("deleteAccessKey", "remove", firstGroup, deleteAccessKey),
  } as const;
}

export type TableOperations = ReturnType<typeof tableOperations>;
