// Collects the troubles of this node for its report. cluster/health/problems.ts shows them to the operator.
import { TroubleKind } from "../cluster/index";
import type { Trouble } from "../cluster/index";
import type { Cluster } from "./cluster/cluster";
import type { CrashCount } from "./crash-count";
import type { DamageState } from "./node-options";
import type { NodeShards } from "./node-shards";

export function troublesOf(
  { host, times }: NodeShards,
  cluster: Cluster,
  crashes: CrashCount,
  damage: DamageState | undefined,
): readonly Trouble[] {
  const each = (kind: TroubleKind, values: readonly number[]): Trouble[] =>
    values.map((value) => ({ kind, value }));
  const unless0 = (kind: TroubleKind, value: number): Trouble[] => each(kind, value === 0 ? [] : [value]);
  return [
    ...unless0(TroubleKind.wrongClock, Math.ceil(Math.abs(host.clockErrorMs) / 1000)),
    ...each(TroubleKind.unconfirmedTime, host.time.isConfirmed ? [] : [0]),
    ...each(TroubleKind.timeAhead, times.groupsAhead),
    ...each(TroubleKind.relayed, cluster.links.relayedNodes),
    ...each(TroubleKind.unreachable, cluster.unreachableNodes),
    ...unless0(TroubleKind.crashes, crashes.ofLoop),
    ...(damage === undefined ? [] : each(TroubleKind[damage], [0])),
  ];
}
