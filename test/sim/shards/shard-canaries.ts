// Canaries of transactions over several groups: bugs that are put into every process on purpose. Each breaks one rule of the protocol
// (src/kv/transactions/README.md), and ordinary seeds must find it.
import { slotOf } from "../../../src/base/index";
import type { TransactionOutcome } from "../../../src/kv/index";
import { Connection } from "../../../src/redis/connection/connection";
import type { ClusterProcess, ClusterSabotage } from "../cluster/nodes/cluster-process";
import { participantsOf } from "./transaction-notes";

export interface ShardCanary {
  readonly name: string;
  readonly sabotage: ClusterSabotage;
  /** Only the long test looks for it, because most seeds miss it. */
  readonly isRare?: boolean;
}

const LATE_MS = 30;

/** Puts a bug into the part of every group. */
function inGroups(
  sabotage: (participant: ReturnType<typeof participantsOf>[number]) => void,
): ClusterSabotage {
  return (process) => participantsOf(process).forEach(sabotage);
}

function slotOfKey(key: string): number {
  return slotOf(Buffer.from(key), 0, key.length);
}

/** Answers instead of the group, which gets the request a little later. */
function answerAhead({ transactions, life }: ClusterProcess): void {
  const { router } = transactions;
  const request = router.request.bind(router);
  router.request = (node, group, message, done): void => {
    if (message.kind !== "prepare" || group === message.participants[0])
      return request(node, group, message, done);
    const { clock } = message;
    life.post(0, () => done({ kind: "done", clock }));
    life.post(LATE_MS, () => request(node, group, message, () => undefined));
  };
}

export const SHARD_CANARIES: readonly ShardCanary[] = [
  {
    name: "a new leader does not load the prepared records",
    sabotage: inGroups(({ records }) => {
      records.load = (): void => undefined;
    }),
  },
  {
    name: "a transaction is decided before every group has prepared",
    sabotage: answerAhead,
  },
  {
    name: "the home forgets a transaction before all groups have finished it",
    sabotage: inGroups(({ records, recovery }) => {
      recovery["tellOthers"] = (transaction): void => records.forget(transaction);
    }),
  },
  {
    name: "a read passes the lock of a transaction",
    sabotage: (process) => {
      for (const { evaluator } of process.replicas) {
        const { locks } = evaluator;
        const on = locks.on.bind(locks);
        locks.on = (database, userKey, onlyReads, isLatest) =>
          onlyReads ? undefined : on(database, userKey, onlyReads, isLatest);
      }
    },
  },
  {
    name: "a read of committed data passes a lock as soon as the end of its transaction is evaluated",
    sabotage: (process) => {
      for (const { evaluator } of process.replicas) {
        const { locks } = evaluator;
        const on = locks.on.bind(locks);
        locks.on = (database, userKey, onlyReads) => on(database, userKey, onlyReads, true);
      }
    },
  },
  {
    name: "the home tells the others before its outcome is committed",
    isRare: true,
    sabotage: inGroups(({ records, recovery }) => {
      const commit = recovery.commit.bind(recovery);
      recovery.commit = (transaction): number => {
        const sequence = commit(transaction);
        for (const each of records.committed.values())
          if (each.sequence === sequence) recovery["tellOthers"](each);
        return sequence;
      };
    }),
  },
  {
    name: "a glance does not notice that a key has changed",
    isRare: true,
    sabotage: ({ replicas }) => {
      for (const { evaluator } of replicas) evaluator.recentChanges.lastChangeOf = (): number => 0;
    },
  },
  {
    name: "versions are used twice, because coordinators ignore the counters of clocks",
    isRare: true,
    sabotage: ({ transactions: { router } }) => {
      const request = router.request.bind(router);
      router.request = (node, group, message, done): void => {
        request(node, group, message, (outcome) => {
          const isRead = outcome.kind === "rows";
          done(isRead ? { ...outcome, clock: { ms: outcome.clock.ms, counter: 0 } } : outcome);
        });
      };
    },
  },
  {
    name: "a node runs commands in a group that does not own their slot",
    sabotage: ({ node, placement, shards }) => {
      if (placement !== undefined) placement.serves = (): boolean => true;
      if (node.nodeId !== 2) return;
      const { routes } = shards;
      const groupOf = routes.groupOf.bind(routes);
      const moved = slotOfKey("s2");
      routes.groupOf = (slot): number => groupOf(slot === moved ? slotOfKey("s0") : slot);
    },
  },
  {
    name: "an unanswered prepare counts as refused",
    isRare: true,
    sabotage: ({ transactions: { router } }) => {
      const request = router.request.bind(router);
      router.request = (node, group, message, done): void => {
        const refusing = (outcome: TransactionOutcome): void => {
          const isLost = message.kind === "prepare" && outcome.kind === "unanswered";
          done(isLost ? { kind: "refused", floor: message.attempt.started } : outcome);
        };
        request(node, group, message, refusing);
      };
    },
  },
  {
    name: "a group that does not know an attempt may still prepare it later",
    isRare: true,
    sabotage: inGroups(({ records }) => {
      records.raiseFloor = (): number => 0;
    }),
  },
  {
    name: "a prepared transaction does not lock the keys that it has only read",
    isRare: true,
    sabotage: inGroups(({ records }) => {
      const prepare = records.prepare.bind(records);
      records.prepare = (record, ...rest) => prepare({ ...record, read: [] }, ...rest);
    }),
  },
  {
    name: "a prepared transaction does not touch the keys that it will change",
    isRare: true,
    sabotage: inGroups(({ participant }) => {
      participant["touch"] = (): void => undefined;
    }),
  },
  {
    name: "a command over several groups does not wait for the commit of its client's earlier write",
    isRare: true,
    sabotage: ({ server }) => {
      const accept = server.accept.bind(server);
      server.accept = (socket) => {
        const connection = accept(socket);
        if (connection instanceof Connection)
          Object.defineProperty(connection.replies, "firstAwaited", { value: undefined });
        return connection;
      };
    },
  },
  {
    name: "WATCH over several groups does not wait for an uncommitted change of a field",
    isRare: true,
    sabotage: ({ transactions: { router } }) => {
      const request = router.request.bind(router);
      router.request = (node, group, message, done): void =>
        request(node, group, message.kind === "read" ? { ...message, isWatch: false } : message, done);
    },
  },
  {
    name: "an EXEC shares its transaction with the commands behind it",
    isRare: true,
    sabotage: ({ server }) => {
      const name = Buffer.from("exec");
      Object.assign(server.table.find(name, 0, name.length)!.spec, { group: "generic" });
    },
  },
];
