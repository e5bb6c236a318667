// Canaries of transactions over several groups: bugs that are put into every process on purpose. Each breaks one rule of the protocol
// (src/transactions/README.md), and ordinary seeds must find it.
import { slotOfString } from "../../../src/base/index";
import { FIRST_TIME } from "../../../src/kv/index";
import type { TransactionOutcome } from "../../../src/transactions/index";
import { decodeBusMessage } from "../../../src/database/bus/bus-message";
import { Connection } from "../../../src/adapters/redis/path/connection/connection";
import type { ProcessCanary } from "../canary";
import type { ClusterProcess, ClusterSabotage } from "../cluster/nodes/cluster-process";
import { WiredLinks } from "../cluster/nodes/wired-links";
import { STRINGS } from "./shard-keys";
import { eachReadSet } from "./shortcut-counts";
import { participantOf } from "./transaction-notes";

const LATE_MS = 30;

/** Puts a bug into the part of every group. */
function inGroups(sabotage: (participant: ReturnType<typeof participantOf>) => void): ClusterSabotage {
  return (process) => process.eachReplica(({ group }) => sabotage(participantOf(process, group.id)));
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

/** A new leader hears this answer about each part of its pending round, and asks nobody. */
function answerForPartners(isLogged: boolean): ClusterSabotage {
  return ({ assembled }) => {
    assembled.shards.rounds["askLeader"] = (_, done) => done({ isLogged, clock: FIRST_TIME });
  };
}

export const SHARD_CANARIES: readonly ProcessCanary[] = [
  { name: "a new leader drops its pending round", sabotage: answerForPartners(false) },
  { name: "a new leader commits its pending round unasked", sabotage: answerForPartners(true) },
  {
    name: "a reply is released by the wrong group",
    sabotage: ({ evaluator, replicas }) => {
      const committed = evaluator.leadership.committed.bind(evaluator.leadership);
      evaluator.leadership.committed = (index): void => {
        committed(index);
        replicas[1]?.evaluator.leadership.committed(index);
      };
    },
  },
  {
    name: "a node's time follows its wall clock at once",
    sabotage: ({ host, node }) => {
      host.time.wallMs = () => node.clock.wallMs();
    },
  },
  {
    name: "a broken trunk reports the requests that have left as not sent",
    needs: ["trunks"],
    sabotage: ({ peers }) => {
      if (!(peers instanceof WiredLinks)) return;
      const request = peers.real.request.bind(peers.real);
      peers.real.request = (node, sent, done) =>
        request(node, sent, (outcome) => done(outcome.kind === "unknown" ? { kind: "notSent" } : outcome));
    },
  },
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
    sabotage: inGroups(({ recovery }) => {
      recovery["tellOthers"] = (transaction): void => recovery["forget"](transaction);
    }),
  },
  {
    name: "the home forgets a commit that the coordinator has not confirmed, without raising its forgotten floor",
    sabotage: inGroups(({ records }) => {
      const forget = records.forget.bind(records);
      records.forget = (transaction): number => forget({ ...transaction, isRemembered: false });
    }),
  },
  {
    name: "the home forgets a commit without waiting for the coordinator",
    sabotage: inGroups(({ recovery }) => {
      const forgetIfKnown = recovery.forgetIfKnown.bind(recovery);
      recovery.forgetIfKnown = (transaction): void => {
        forgetIfKnown(Object.assign(transaction, { sinceMs: -Infinity }));
      };
    }),
  },
  {
    name: "a group that has ended early denies that it has prepared",
    sabotage: inGroups(({ records }) => {
      const end = records.end.bind(records);
      records.end = (transaction, isCommitted, unfinished = []): number =>
        end(transaction, isCommitted, unfinished[0] === transaction.record.participants[0] ? [] : unfinished);
    }),
  },
  {
    name: "a guess that a member is absent is not checked",
    sabotage: (process) =>
      eachReadSet(process, (rows) => {
        const guess = rows["guess"].bind(rows);
        rows["guess"] = (key, header) => {
          const row = guess(key, header);
          if (key !== header) rows["guesses"].delete(key);
          rows["hasGuessedMember"] = false;
          return row;
        };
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
    name: "an optimistic read does not notice that a key has changed",
    sabotage: ({ replicas }) => {
      for (const { evaluator } of replicas) evaluator.recentChanges.lastChangeOf = (): number => 0;
    },
  },
  {
    name: "versions are used twice, because coordinators ignore the counters of clocks",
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
      placement.serves = (): boolean => true;
      if (node.nodeId !== 2) return;
      const { routes } = shards;
      const groupOf = routes.groupOf.bind(routes);
      const moved = slotOfString(STRINGS[1]!);
      routes.groupOf = (slot): number => groupOf(slot === moved ? slotOfString(STRINGS[0]!) : slot);
    },
  },
  {
    name: "an unanswered prepare counts as refused",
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
    sabotage: inGroups(({ records }) => {
      records.raiseFloor = (): number => 0;
    }),
  },
  {
    name: "a prepared transaction does not lock the keys that it has only read",
    sabotage: inGroups(({ records }) => {
      const prepare = records.prepare.bind(records);
      records.prepare = (record, changes, locked) => {
        const keys = locked.keys.filter(({ isWritten }) => isWritten);
        return prepare({ ...record, read: [] }, changes, { ...locked, keys });
      };
    }),
  },
  {
    name: "a prepared transaction does not touch the keys that it will change",
    sabotage: inGroups(({ participant }) => {
      participant["touch"] = (): void => undefined;
    }),
  },
  {
    name: "a command over several groups does not wait for the commit of its client's earlier write",
    sabotage: ({ server }) => {
      const accept = server.accept.bind(server);
      server.accept = (socket) => {
        const connection = accept(socket);
        if (connection instanceof Connection)
          Object.defineProperty(connection.client.replies, "firstAwaited", { value: undefined });
        return connection;
      };
    },
  },
  {
    name: "WATCH over several groups does not wait for an uncommitted change of a field",
    sabotage: ({ transactions: { router } }) => {
      const request = router.request.bind(router);
      router.request = (node, group, message, done): void =>
        request(node, group, message.kind === "read" ? { ...message, isWatch: false } : message, done);
    },
  },
  {
    name: "an EXEC shares its transaction with the commands behind it",
    sabotage: ({ server }) => {
      const name = Buffer.from("exec");
      Object.assign(server.table.find(name, 0, name.length)!.spec, { group: "generic" });
    },
  },
  {
    name: "a read of a library ignores the lock of all keys",
    sabotage: (process) =>
      process.eachReplica(({ evaluator }) => {
        for (const session of [evaluator.session, evaluator.longWrites.session])
          session.view.meetsLockOfAll = () => false;
      }),
  },
  {
    name: "a new group gets slots without a copy of the libraries and scripts",
    needs: ["new-groups"],
    sabotage: ({ offers }) => {
      offers["haveSharedRows"] = (): boolean => true;
    },
  },
  {
    name: "a group goes on serving slots that it has released",
    needs: ["new-groups"],
    sabotage: ({ placement }) => {
      placement.release = (): void => undefined;
    },
  },
  {
    name: "a node keeps its scripts after SCRIPT FLUSH",
    sabotage: ({ node, server }) => {
      if (node.nodeId === 2) server.scripts.forgetAll = (): void => undefined;
    },
  },
  {
    name: "a change of a user or a setting is acknowledged before the other nodes confirm it",
    sabotage: ({ server }) => {
      server.confirmations.after = (): undefined => undefined;
    },
  },
  {
    name: "a node that has missed a change of users never reads them again",
    sabotage: ({ server }) => {
      server.access.refresh = (): void => undefined;
    },
  },
  {
    name: "a starting node serves data without asking for the current users",
    sabotage: ({ server }) => {
      server.database.fetchUsers = (): void => undefined;
    },
  },
  {
    name: "a starting node ignores the users that it has fetched",
    sabotage: ({ server }) => {
      server.access.fetched = (): void => undefined;
    },
  },
  {
    name: "an export pins its views without locks",
    needs: ["exports"],
    sabotage: ({ server: { groupReads } }) => {
      groupReads["pinTogether"] = (client) => groupReads["pin"](client, "all");
    },
  },
  {
    name: "a lost message about subscribers is never made up for",
    needs: ["subscribers"],
    sabotage: ({ server }) => {
      const receive = server.database.receive.bind(server.database);
      server.database.receive = (message): void => {
        if (decodeBusMessage(message)?.kind !== "resubscribe") receive(message);
      };
    },
  },
  {
    name: "the writes of a pipeline run on several nodes at the same time",
    sabotage: ({ server }) => {
      server.settings.ordersPipelines = false;
    },
  },
  {
    name: "a read at a timestamp does not close that time",
    needs: ["bank"],
    sabotage: (process) =>
      process.eachReplica(({ evaluator }) => {
        evaluator.isClosed = (): boolean => true;
      }),
  },
  {
    name: "each group stamps a transaction with a time of its own",
    needs: ["bank"],
    sabotage: inGroups(({ records }) => {
      const end = records.end.bind(records);
      records.end = (transaction, ...rest): number => {
        transaction.time = transaction.record.time;
        return end(transaction, ...rest);
      };
    }),
  },
];
