// Canaries of scripts, pipelines, backups, search, tables and documents, and of machines that stay half broken.
import { StoredContainer } from "../../../src/protocols/redis/commands/json/stored-container";
import { StaleBuckets } from "../../../src/protocols/redis/commands/time-series/rule-buckets";
import * as rules from "../../../src/protocols/redis/commands/time-series/rules";
import { WriteOrder } from "../../../src/protocols/redis/path/execution/write-order";
import { SpanningCommand } from "../../../src/protocols/redis/path/spanning/spanning-command";
import type { Rows } from "../../../src/database/dispatch/index";
import * as cuts from "../../../src/cluster/control/backups/backup-cut";
import * as probe from "../../../src/cluster/peers/connecting/probe";
import { NodeTime } from "../../../src/raft/host/time/node-time";
import { Backlog } from "../../../src/database/search/replicas/backlog";
import { Space } from "../../../src/storage/engine/index";
import { Evaluation } from "../../../src/database/transactions/coordinator/evaluation";
import { inProcess, needing, replacing } from "../canary";
import type { Canary } from "../canary";
import type { ClusterSabotage } from "../cluster/nodes/cluster-process";
import { before } from "../hooks";

const nothing = (): void => undefined;
const noSteps = (): Iterable<never> => [];
const ownBatch: WriteOrder["batchFor"] = (_, sequence) => sequence;

/** Four of five such changes of rows are lost when items are written. */
function losing(method: "put" | "delete", space: number): ClusterSabotage {
  let calls = 0;
  return ({ assembled }) => {
    const operation = assembled.tables.scope.operations.writeItems;
    before(operation, "run", (rows) => {
      const change: Rows["put"] = rows[method].bind(rows);
      rows[method] = (key: string, value?: string | Uint8Array) =>
        void (key.charCodeAt(0) === space && ++calls % 5 !== 0 ? undefined : change(key, value ?? ""));
    });
  };
}

const run = Reflect.get(Evaluation.prototype, "run");
const { cutAllGroups } = cuts;
const cutByCatalog: typeof cutAllGroups = (id, options) => cutAllGroups(id, { ...options, sites: [] });

export const FEATURE_CANARIES: readonly Canary[] = [
  replacing(
    "a script draws other numbers in each run, and runs without a limit",
    Evaluation.prototype,
    "run",
    function (this: Evaluation) {
      const command = this["command"];
      if (command instanceof SpanningCommand) command["replay"] = undefined;
      this["runs"] = Math.min(this["runs"], 3);
      run.call(this);
    },
  ),
  ...needing("lost-rounds", [
    replacing("a read outlasts the lost write before it", WriteOrder.prototype, "batchFor", ownBatch),
  ]),
  ...needing<Canary>("backups", [
    replacing("a backup trusts a late catalog", cuts, "cutAllGroups", cutByCatalog),
    inProcess("a backup lacks the Redis keys", ({ cluster }) =>
      before(cluster["backups"]["pinned"], "keep", (...given) => Object.assign(given[2], { databases: [] })),
    ),
  ]),
  ...needing<Canary>("searches", [
    replacing("an index misses the entries of the log", Backlog.prototype, "keep", nothing),
    replacing(
      "an index does not notice that a snapshot has replaced its rows",
      Backlog.prototype,
      "expect",
      nothing,
    ),
    {
      name: "a node that knows no routes yet takes other shards for empty",
      needs: ["laggard"],
      sabotage: ({ placement, shards }) =>
        void Object.defineProperty(placement, "slotRoutes", { get: () => shards.routes.catalog.routes }),
    },
  ]),
  ...needing<Canary>("tables", [
    { name: "old entries of a global index stay", sabotage: losing("delete", Space.globalIndex) },
    { name: "a global index lacks new entries", sabotage: losing("put", Space.globalIndex) },
    { name: "stream records are lost", sabotage: losing("put", Space.streamRecord) },
  ]),
];

export const BROKEN_MACHINE_CANARIES = needing("broken-machine", [
  ...needing("trunks", [
    replacing(
      "a link that loses large packets is used again",
      probe,
      "sendProbe",
      (...given: (() => void)[]) => given[3]!(),
    ),
  ]),
  replacing("a majority whose clocks disagree waits for ever", NodeTime.prototype, "estimate", nothing),
]);

export const DOCUMENT_CANARIES = needing("documents", [
  replacing("a deleted container of a document leaves its rows", StoredContainer.prototype, "drop", noSteps),
  replacing("a rule of a time series never computes a bucket", StaleBuckets.prototype, "add", nothing),
  replacing(
    "a member of a stored container cannot be replaced",
    StoredContainer.prototype,
    "replace",
    noSteps,
  ),
  replacing("a renamed time series does not tell its partners", rules, "renameLinks", noSteps),
]);
