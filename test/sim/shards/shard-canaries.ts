// Canaries of transactions over several groups: bugs that are put into every process on purpose. Each breaks one rule of the protocol
// (src/database/transactions/README.md), and ordinary seeds must find it.
import { slotOfString } from "../../../src/base/primitives/index";
import { FIRST_TIME } from "../../../src/database/kv/index";
import type { TransactionOutcome } from "../../../src/database/transactions/index";
import { decodeBusMessage } from "../../../src/database/facade/bus/bus-message";
import { Connection } from "../../../src/protocols/redis/path/connection/connection";
import { inProcess, needing } from "../canary";
import type { ProcessCanary } from "../canary";
import type { ClusterProcess, ClusterSabotage } from "../cluster/nodes/cluster-process";
import { WiredLinks } from "../cluster/nodes/wired-links";
import { around, before } from "../hooks";
import { STRINGS } from "./shard-keys";
import { eachReadSet } from "./shortcut-counts";
import { participantOf } from "./transaction-notes";

const LATE_MS = 30;

/** Puts a bug into the part of every group. */
function inGroups(
  name: string,
  sabotage: (participant: ReturnType<typeof participantOf>) => void,
): ProcessCanary {
  return inProcess(name, (process) =>
    process.eachReplica(({ group }) => sabotage(participantOf(process, group.id))),
  );
}

/** Answers instead of the group, which gets the request a little later. */
function answerAhead({ transactions, life }: ClusterProcess): void {
  const { router } = transactions;
  around(router, "request", (request, node, group, message, done) => {
    if (message.kind !== "prepare" || group === message.participants[0])
      return request(node, group, message, done);
    const { clock } = message;
    life.post(0, () => done({ kind: "done", clock }));
    life.post(LATE_MS, () => request(node, group, message, () => undefined));
  });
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
  inProcess("a reply is released by the wrong group", ({ evaluator, replicas }) => {
    around(evaluator.leadership, "committed", (committed, index) => {
      committed(index);
      replicas[1]?.evaluator.leadership.committed(index);
    });
  }),
  inProcess("a node's time follows its wall clock at once", ({ host, node }) => {
    host.time.wallMs = () => node.clock.wallMs();
  }),
  {
    name: "a broken trunk reports the requests that have left as not sent",
    needs: ["trunks"],
    sabotage: ({ peers }) => {
      if (!(peers instanceof WiredLinks)) return;
      around(peers.real, "request", (request, node, sent, done) =>
        request(node, sent, (outcome) => done(outcome.kind === "unknown" ? { kind: "notSent" } : outcome)),
      );
    },
  },
  inGroups("a new leader does not load the prepared records", ({ records }) => {
    records.load = (): void => undefined;
  }),
  inGroups("a leader forgets the effects of the commands that it has evaluated", ({ participant }) => {
    participant["reads"].effectsOf = () => undefined;
  }),
  inProcess("a transaction is decided before every group has prepared", answerAhead),
  inGroups("the home forgets a transaction before all groups have finished it", ({ recovery }) => {
    recovery["tellOthers"] = (transaction): void => recovery["forget"](transaction);
  }),
  inGroups(
    "the home forgets a commit that the coordinator has not confirmed, without raising its forgotten floor",
    ({ records }) => {
      around(records, "forget", (forget, transaction) => forget({ ...transaction, isRemembered: false }));
    },
  ),
  inGroups("the home forgets a commit without waiting for the coordinator", ({ recovery }) => {
    around(recovery, "forgetIfKnown", (forgetIfKnown, transaction) => {
      forgetIfKnown(Object.assign(transaction, { sinceMs: -Infinity }));
    });
  }),
  inGroups("a group that has ended early denies that it has prepared", ({ records }) => {
    around(records, "end", (end, transaction, isCommitted, unfinished = []) =>
      end(transaction, isCommitted, unfinished[0] === transaction.record.participants[0] ? [] : unfinished),
    );
  }),
  inProcess("a guess that a member is absent is not checked", (process) =>
    eachReadSet(process, (rows) => {
      around(rows, "guess", (guess, key, header) => {
        const row = guess(key, header);
        if (key !== header) rows["guesses"].delete(key);
        rows["hasGuessedMember"] = false;
        return row;
      });
    }),
  ),
  inProcess("a read passes the lock of a transaction", (process) => {
    for (const { evaluator } of process.replicas) {
      const { locks } = evaluator;
      around(locks, "on", (on, database, userKey, onlyReads, isLatest) =>
        onlyReads ? undefined : on(database, userKey, onlyReads, isLatest),
      );
    }
  }),
  inProcess(
    "a read of committed data passes a lock as soon as the end of its transaction is evaluated",
    (process) => {
      for (const { evaluator } of process.replicas) {
        const { locks } = evaluator;
        around(locks, "on", (on, database, userKey, onlyReads) => on(database, userKey, onlyReads, true));
      }
    },
  ),
  inGroups("the home tells the others before its outcome is committed", ({ records, recovery }) => {
    around(recovery, "commit", (commit, transaction) => {
      const sequence = commit(transaction);
      for (const each of records.committed.values())
        if (each.sequence === sequence) recovery["tellOthers"](each);
      return sequence;
    });
  }),
  inProcess("an optimistic read does not notice that a key has changed", ({ replicas }) => {
    for (const { evaluator } of replicas) evaluator.recentChanges.lastChangeOf = (): number => 0;
  }),
  inProcess(
    "versions are used twice, because coordinators ignore the counters of clocks",
    ({ transactions: { router } }) => {
      around(router, "request", (request, node, group, message, done) => {
        request(node, group, message, (outcome) => {
          const isRead = outcome.kind === "rows";
          done(isRead ? { ...outcome, clock: { ms: outcome.clock.ms, counter: 0 } } : outcome);
        });
      });
    },
  ),
  inProcess("a node runs commands in a group that does not own their slot", ({ node, placement, shards }) => {
    placement.serves = (): boolean => true;
    if (node.nodeId !== 2) return;
    const { routes } = shards;
    const moved = slotOfString(STRINGS[1]!);
    around(routes, "groupOf", (groupOf, slot) => groupOf(slot === moved ? slotOfString(STRINGS[0]!) : slot));
  }),
  inProcess("an unanswered prepare counts as refused", ({ transactions: { router } }) => {
    around(router, "request", (request, node, group, message, done) => {
      const refusing = (outcome: TransactionOutcome): void => {
        const isLost = message.kind === "prepare" && outcome.kind === "unanswered";
        done(isLost ? { kind: "refused", floor: message.attempt.started } : outcome);
      };
      request(node, group, message, refusing);
    });
  }),
  inGroups("a group that does not know an attempt may still prepare it later", ({ records }) => {
    records.raiseFloor = (): number => 0;
  }),
  inGroups("a prepared transaction does not lock the keys that it has only read", ({ records }) => {
    around(records, "prepare", (prepare, record, changes, locked) => {
      const keys = locked.keys.filter(({ isWritten }) => isWritten);
      return prepare({ ...record, read: [] }, changes, { ...locked, keys });
    });
  }),
  inGroups("a prepared transaction does not touch the keys that it will change", ({ participant }) => {
    participant["touch"] = (): void => undefined;
  }),
  inProcess(
    "a command over several groups does not wait for the commit of its client's earlier write",
    ({ server }) => {
      around(server, "accept", (accept, socket) => {
        const connection = accept(socket);
        if (connection instanceof Connection)
          Object.defineProperty(connection.client.replies, "firstAwaited", { value: undefined });
        return connection;
      });
    },
  ),
  inProcess(
    "WATCH over several groups does not wait for an uncommitted change of a field",
    ({ transactions: { router } }) => {
      around(router, "request", (request, node, group, message, done) =>
        request(node, group, message.kind === "read" ? { ...message, isWatch: false } : message, done),
      );
    },
  ),
  inProcess("the commands of a shared transaction run once more by themselves", ({ server }) =>
    before(server.clientList, "add", (client) => Object.assign(client, { skip: () => undefined })),
  ),
  inProcess("a read of a library ignores the lock of all keys", (process) =>
    process.eachReplica(({ evaluator }) => {
      for (const session of [evaluator.session, evaluator.longWrites.session])
        session.view.meetsLockOfAll = () => false;
    }),
  ),
  {
    name: "a new group gets slots without a copy of the libraries and scripts",
    needs: ["new-groups"],
    sabotage: ({ rowCopies, placement }) => {
      placement.hasSharedRows = (): boolean => true;
      rowCopies["haveSharedRows"] = (): boolean => true;
    },
  },
  inProcess("a node keeps its scripts after SCRIPT FLUSH", ({ node, server }) => {
    if (node.nodeId === 2) server.scripts.forgetAll = (): void => undefined;
  }),
  inProcess(
    "a change of a user or a setting is acknowledged before the other nodes confirm it",
    ({ server }) => {
      server.confirmations.after = (): undefined => undefined;
    },
  ),
  inProcess("a node that has missed a change of users never reads them again", ({ server }) => {
    server.access.refresh = (): void => undefined;
  }),
  inProcess("a starting node serves data without asking for the current users", ({ server }) => {
    server.database.fetchUsers = (): void => undefined;
  }),
  inProcess("a starting node ignores the users that it has fetched", ({ server }) => {
    server.access.fetched = (): void => undefined;
  }),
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
      around(server.database, "receive", (receive, message) => {
        if (decodeBusMessage(message)?.kind !== "resubscribe") receive(message);
      });
    },
  },
  inProcess("the writes of a pipeline run on several nodes at the same time", ({ server }) => {
    server.settings.ordersPipelines = false;
  }),
  {
    name: "a read at a timestamp does not close that time",
    needs: ["bank"],
    sabotage: (process) =>
      process.eachReplica(({ evaluator }) => {
        evaluator.isClosed = (): boolean => true;
      }),
  },
  ...needing("bank", [
    inGroups("each group stamps a transaction with a time of its own", ({ records }) => {
      before(records, "end", (transaction) => {
        transaction.time = transaction.record.time;
      });
    }),
  ]),
];
