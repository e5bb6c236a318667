// The problems of nodes, networks, clocks and shards.
import { BasaltError } from "../../../../../src/base/primitives/index";
import { STALLS } from "../../../../sim/cluster/nodes/storage-threads";
import { DISK_BYTES } from "../../../../sim/recovery/bare-cluster";
import type { BareCluster, Member } from "../../../../sim/recovery/bare-cluster";
import { recover } from "../../../../sim/recovery/recovery-world";
import { simulated } from "./advice-case";

const HOUR_MS = 3_600_000;

function stop(cluster: BareCluster, ...nodes: number[]): () => void {
  for (const node of nodes) cluster.member(node).end("kill");
  return () => nodes.forEach((node) => cluster.member(node).boot());
}

function fillDisks(members: readonly Member[]): () => void {
  for (const member of members) member.freeBytes = 1;
  return () => members.forEach((member) => Object.assign(member, { freeBytes: DISK_BYTES }));
}

/** The clocks of nodes 1, 2 and so on are wrong by these times. */
export function leap({ members }: BareCluster, ...ms: number[]): () => void {
  members.forEach(({ clock }, at) => Object.assign(clock, { leapMs: ms[at] ?? 0 }));
  return () => members.forEach(({ clock }) => Object.assign(clock, { leapMs: 0 }));
}

export const NODE_CASES = [
  simulated({
    kind: "diskSlow",
    problem: /node 3 has a disk that is much slower/,
    advice: "Repair the disk",
    cause({ cluster }) {
      const { pace } = cluster.member(3);
      const { syncMs } = pace;
      pace.syncMs = 200;
      return () => Object.assign(pace, { syncMs });
    },
  }),
  simulated({
    kind: "diskStuck",
    problem: /node 3 has a disk that does not answer/,
    advice: "stop the node, and replace it: basalt raft remove",
    cause({ cluster }) {
      const member = cluster.member(3);
      Object.assign(member.pace, { stuck: STALLS.everything });
      return async () => {
        member.end("kill");
        await cluster.remove(3);
        Object.assign(member.pace, { stuck: [] });
        member.join(cluster.member(1));
      };
    },
  }),
  simulated({
    kind: "absent",
    problem: /node 3 does not answer/,
    advice: "Start node 3 again",
    cause: ({ cluster }) => stop(cluster, 3),
  }),
  simulated({
    kind: "absent",
    problem: /node 3 does not answer/,
    advice: "basalt raft remove 3",
    cause({ cluster }) {
      stop(cluster, 3);
      return () => cluster.remove(3);
    },
  }),
  simulated({
    kind: "fewNodes",
    problem: /only 2 of 3 copies/,
    advice: "Let another node join",
    async cause({ cluster }) {
      stop(cluster, 3);
      await cluster.remove(3);
      return () => cluster.member(3).join(cluster.member(1));
    },
  }),
  simulated({
    kind: "fewNodes",
    problem: /only 1 of 3 copies/,
    advice: "basalt replicas set 1",
    async cause({ cluster }) {
      stop(cluster, 2, 3);
      await cluster.sleep(2000);
      await recover(cluster, cluster.member(1));
      return () => cluster.member(1).inProcess((node) => node.cluster!.replicaControl.setFactor(1));
    },
  }),
  ...(["expiring", "expired"] as const).map((certificates) =>
    simulated({
      kind: certificates === "expired" ? "certificateExpired" : "certificateExpires",
      problem: /node 3 has a certificate that (expires soon|has expired)/,
      advice: "Replace the file",
      cause({ cluster }) {
        const member = Object.assign(cluster.member(3), { certificates });
        return () => Object.assign(member, { certificates: undefined });
      },
    }),
  ),
  simulated({
    kind: "fewCopies",
    problem: /too few current copies/,
    advice: "catch up by themselves when their nodes run",
    cause: ({ cluster }) => stop(cluster, 2),
  }),
  simulated({
    kind: "noMajority",
    problem: /shard 1 is unavailable/,
    advice: "A majority of its nodes must run",
    cause: ({ cluster }) => stop(cluster, 2, 3),
  }),
  simulated({
    kind: "noMajority",
    problem: /unavailable/,
    advice: "basalt recover",
    options: { nodes: 5, config: { shards: 4, replicas: 3 } },
    cause({ cluster }) {
      const { shards } = cluster.member(1).node!.cluster!.administered.replication.getPlacement().value;
      stop(cluster, ...shards[1]!.voters.slice(1));
      return () => recover(cluster, cluster.running[0]!);
    },
  }),
  simulated({
    kind: "recovering",
    problem: /unfinished recovery/,
    advice: "basalt recover",
    async cause({ cluster }) {
      stop(cluster, 2, 3);
      await cluster.sleep(2000);
      const interrupted: typeof cluster.ask = (address, name, request) =>
        name === "mendOwners"
          ? Promise.reject(new BasaltError("INTERRUPTED", "Ctrl-C."))
          : cluster.ask(address, name, request);
      await expect(recover(cluster, cluster.member(1), interrupted)).rejects.toThrow("Ctrl-C");
      return () => recover(cluster, cluster.member(1));
    },
  }),
  simulated({
    kind: "noLeader",
    problem: /shard 1 is unavailable/,
    advice: "stalled disks",
    cause({ cluster }) {
      const stall = (stuck: readonly string[]) =>
        cluster.members.forEach(({ pace }) => Object.assign(pace, { stuck }));
      stall(STALLS.syncs);
      // No disk can store a vote for the next leader.
      stop(cluster, cluster.leaderOf(1)!.nodeId)();
      return () => stall([]);
    },
  }),
  simulated({
    kind: "wrongClock",
    problem: /node 1 has a wrong clock/,
    advice: "Correct the machine's clock",
    cause: ({ cluster }) => leap(cluster, HOUR_MS),
  }),
  simulated({
    kind: "unconfirmedTime",
    problem: /no majority of clocks/,
    advice: "Start the other nodes",
    async cause({ cluster }) {
      const startOthers = stop(cluster, 2, 3);
      stop(cluster, 1)();
      await cluster.sleep(1000);
      return startOthers;
    },
  }),
  simulated({
    kind: "timeAhead",
    problem: /time that is far ahead/,
    advice: "basalt time reset",
    async cause({ cluster }) {
      const correct = leap(cluster, HOUR_MS, HOUR_MS, HOUR_MS);
      await cluster.sleep(7000);
      await cluster.send(cluster.member(1), "SET key value");
      correct();
      return () => cluster.member(1).inProcess((node) => node.cluster!.management.resetTime());
    },
  }),
  simulated({
    kind: "readOnly",
    problem: /shard 1 is read-only/,
    advice: 'set the status to "active"',
    async cause({ cluster }) {
      const set = (isReadOnly: boolean) =>
        cluster.ask(cluster.leaderOf(1)!.address, "setReadOnly", { id: 1, isReadOnly });
      await set(true);
      return () => set(false);
    },
  }),
  simulated({
    kind: "short",
    problem: /node 2 is short of disk space/,
    advice: "enlarge the disk",
    cause: ({ cluster }) => fillDisks([cluster.member(2)]),
  }),
  simulated({
    kind: "noSpace",
    problem: /refuses new data/,
    advice: "enlarge the disks",
    cause: ({ cluster }) => fillDisks(cluster.members),
  }),
  simulated({
    kind: "relayed",
    problem: /needs a relay/,
    advice: "Repair the network between these nodes: 2 and 3",
    cause({ cluster: { network } }) {
      network.cut(2, 3);
      return () => network.heal(2, 3);
    },
  }),
  simulated({
    kind: "largePacketsLost",
    problem: /the link between nodes 2 and 3 loses large packets/,
    advice: "Check the MTU",
    cause({ cluster: { network } }) {
      network.limitPackets(2, 3, 1400);
      return () => network.limitPackets(2, 3, Infinity);
    },
  }),
  simulated({
    kind: "unreachable",
    problem: /cannot reach another node/,
    advice: "Repair the network between these nodes: 2 and 3",
    cause({ cluster }) {
      // Node 1 cannot open the further connections that a relay needs.
      cluster.member(1).port!.admission["relays"].accept = (wire) => void wire.destroy();
      cluster.network.cut(2, 3);
      return () => cluster.network.heal(2, 3);
    },
  }),
  simulated({
    kind: "crashes",
    problem: /node 3 crashes again and again/,
    advice: "Read the last lines of its log",
    async cause({ cluster }) {
      for (let crashes = 0; crashes < 3; crashes++) {
        stop(cluster, 3)();
        await cluster.sleep(2000);
      }
      // The operator has removed the cause, so no further crash follows.
      return () => undefined;
    },
  }),
];
