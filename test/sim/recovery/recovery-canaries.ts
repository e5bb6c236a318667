// Canaries of recoveries. Each breaks one rule of src/cluster/control/recovery/README.md, or one of nodes that join under an old id.
import * as cluster from "../../../src/cluster/control/index";
import { Bans } from "../../../src/cluster/control/recovery/bans";
import * as copyChoice from "../../../src/cluster/control/recovery/copy-choice";
import { NewReplicas } from "../../../src/cluster/control/replicas/new-replicas";
import { needing, replacing } from "../canary";
import type { MethodCanary } from "../canary";

const { Disputes, RecoveryRun } = cluster;

export const RECOVERY_CANARIES: readonly MethodCanary[] = [
  replacing("a survivor lets the lost nodes connect", Bans.prototype, "has", () => false),
  replacing(
    "a recovery keeps any copy, and not the newest",
    copyChoice,
    "keptCopy",
    (copies: unknown[]) => copies[0],
  ),
  replacing(
    "a recovery leaves the owners of moved keys as they are",
    RecoveryRun.prototype,
    "mendOwners",
    () => Promise.resolve(true),
  ),
  replacing("a recovery leaves the places of shards as they are", RecoveryRun.prototype, "mendPlaces", () =>
    Promise.resolve(false),
  ),
  replacing("the plan says that a shard with a majority loses nothing", cluster, "lossOf", () => "nothing"),
  replacing(
    "a new node with an old id passes for the earlier voter",
    NewReplicas.prototype,
    "recordOf",
    () => undefined,
  ),
  ...needing("old-snapshot", [
    replacing(
      "a node does not notice that its leader has another history",
      Disputes.prototype,
      "note",
      () => false,
    ),
  ]),
];
