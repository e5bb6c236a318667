// Canaries of Raft, leases, snapshots and members.
import { assert } from "../../../src/base/primitives/index";
import { notReady } from "../../../src/database/kv/index";
import { MessageType, jointCommitted } from "../../../src/raft/core/index";
import { MemberLogs } from "../../../src/cluster/control/membership/member-logs";
import { NOT_STARTED } from "../../../src/cluster/control/nodes/node-row";
import { Release } from "../../../src/cluster/control/repair/release";
import { PendingCalls } from "../../../src/raft/host/snapshots/pending-calls";
import { u32String } from "../../../src/storage/engine/keys";
import { Space } from "../../../src/storage/engine/row-kinds";
import { inProcess, needing, replacing } from "../canary";
import { around, before } from "../hooks";
import { OrderedMap } from "../storage/ordered-map";
import { keepLostRows } from "../canaries";
import { withRunEvaluations } from "./clients/shared-operations";
import { EXACTLY_ONCE_CANARIES } from "./exactly-once-canaries";
import { GROUP } from "./nodes/cluster-process";
import type { Canary } from "../canary";

const SLOW_CHECK_MS = 4000;
const HEADERS = String.fromCharCode(Space.header);
const AFTER_HEADERS = String.fromCharCode(Space.header + 1);

/** The node stays a voter of its groups, and any directory may join with its id. */
function forgetDirectory(this: Release, node: number): Promise<void> {
  const { directory } = this["options"];
  const row = directory.nodes.get(node);
  if (row !== undefined) directory.tell({ ...row, incarnation: NOT_STARTED });
  return Promise.resolve();
}

export const CLUSTER_CANARIES: readonly Canary[] = [
  ...EXACTLY_ONCE_CANARIES,
  inProcess("a vote is sent before it is on disk", ({ group }) => {
    const work = group["work"];
    const logWork = work["logWork"];
    before(logWork, "append", (message) => {
      const { voteResp } = MessageType;
      for (const response of message.responses) if (response.type === voteResp) work["deliver"](response);
      message.responses = message.responses.filter(({ type }) => type !== voteResp);
    });
  }),
  inProcess("a leader commits an entry of an earlier term by counting replicas", ({ core }) => {
    const { raftLog } = core["raft"];
    raftLog.maybeCommit = (index): boolean => {
      if (index <= raftLog.committed || index > raftLog.lastIndex()) return false;
      raftLog.commitTo(index);
      return true;
    };
  }),
  ...needing("member-changes", [
    inProcess("a joint configuration commits without its old voters", ({ core }) => {
      const { tracker } = core["raft"];
      tracker.committed = () => jointCommitted(tracker.configuration.incoming, [], tracker);
    }),
  ]),
  inProcess("a node applies entries that its own log has not synced yet", ({ core }) => {
    const { raftLog } = core["raft"];
    around(raftLog, "hasNextCommittedEntries", (has) => has(true));
    around(raftLog, "nextCommittedEntries", (next) => next(true));
    around(raftLog, "acceptApplying", (accept, index, bytes) => accept(index, bytes, true));
  }),
  inProcess("a command is answered before its entry is committed", ({ evaluator }) => {
    around(evaluator, "finish", (finish) => Math.min(finish(), 0));
  }),
  inProcess(
    "a lease starts when the responses arrive instead of when they were requested",
    ({ group, node }) => {
      const lease = group["lease"];
      around(lease, "heard", (heard, from, _, configuration) =>
        heard(from, node.clock.monotonicMs(), configuration),
      );
    },
  ),
  inProcess("a lease is kept while leadership is handed over", ({ group }) => {
    group["lease"].surrender = (): void => undefined;
  }),
  inProcess("the hot rows of lost batches stay in memory for the next term", ({ evaluator }) =>
    keepLostRows(evaluator),
  ),
  inProcess("the log is compacted beyond the state that is on disk", ({ group, host }) => {
    const work = group["work"];
    around(work, "applied", (applied, index) => {
      applied(index);
      const { log } = group;
      if (index < log.firstIndex() + 100) return;
      const term = log.term(index);
      if (typeof term !== "number") return;
      host["log"].batch.compact(GROUP, index, term);
      log.compacted(index, term);
    });
  }),
  inProcess("a restarted node forgets that it may have promised not to vote", ({ group }) =>
    group["work"].candidacy.promise.waive(),
  ),
  inProcess("a node claims to follow in all groups for which it is sent pulses", ({ host }) => {
    const { pulses } = host["surroundings"];
    const { sender } = pulses["options"];
    around(sender, "sendNow", (sendNow, to, part) =>
      sendNow(
        to,
        "pulse" in part ? part : { pulseAnswer: { ...part.pulseAnswer, hasList: true, exceptions: [] } },
      ),
    );
  }),
  inProcess(
    "the lease of an idle group starts when pulses are answered instead of when they were sent",
    ({ host, node }) => {
      const { pulses } = host["surroundings"];
      around(pulses, "answered", (answered, from, answer) =>
        answered(from, { ...answer, pulseMs: node.clock.monotonicMs() }),
      );
    },
  ),
  inProcess("pulses do not keep the follower of an idle group from voting", ({ group }) => {
    const { promise } = group["work"].candidacy;
    before(
      promise,
      "forbids",
      () => promise.isHeld && Object.assign(promise, { isHeld: false, heartbeatTicks: 0 }),
    );
  }),
  inProcess("a group rests on although no more pulses come", ({ host }) => {
    const { pulses } = host["surroundings"];
    around(pulses, "received", (received, from, pulse, sentMs) => {
      received(from, pulse, sentMs);
      pulses["incoming"].get(from)!.tick = (): void => undefined;
    });
  }),
  ...needing("lulls", [
    inProcess("an idle follower counts too many missed ticks", ({ host }) =>
      around(host["surroundings"].pulses, "countMissedTicks", (count, untilMs, tickMs) =>
        count(untilMs + 500, tickMs),
      ),
    ),
  ]),
  inProcess("a read is answered one batch too early", ({ evaluator }) => {
    around(evaluator, "finish", (finish) => {
      const hasWritten = evaluator.session.hasWritten;
      const sequence = finish();
      if (hasWritten || sequence <= 0) return sequence;
      return sequence - 1 > evaluator.releasedSequence ? sequence - 1 : 0;
    });
  }),
  inProcess("a leader without a lease answers reads without asking the other nodes", ({ group, life }) => {
    group.confirmLeadership = (done): void => life.post(0, () => done(true));
  }),
  inProcess("the clock of a new leader may start below the times of the last leader", ({ evaluator }) => {
    around(evaluator.leadership, "leading", (leading, term) => {
      const hlc = evaluator.hlc;
      const observe = hlc.observe.bind(hlc);
      hlc.observe = (): void => undefined;
      leading(term);
      hlc.observe = observe;
    });
  }),
  ...needing("rejoins", [
    replacing(
      "an empty node takes the earlier one's place as a voter",
      Release.prototype,
      "release",
      forgetDirectory,
    ),
  ]),
  {
    name: "a voter that has lost its data is let in",
    needs: ["new-nodes"],
    sabotage: ({ cluster }) => {
      const network = cluster["network"];
      const { nodes } = network["options"].directory;
      around(network, "greeted", (greeted, hello) => {
        const known = nodes.get(hello.from)?.incarnation ?? network["record"]?.founders.get(hello.from);
        return greeted({
          ...hello,
          start: undefined,
          incarnation: known ?? hello.incarnation,
          lastIndex: Number.MAX_SAFE_INTEGER,
          otherLogs: hello.otherLogs.map((log) => ({ ...log, lastIndex: Number.MAX_SAFE_INTEGER })),
        });
      });
    },
  },
  inProcess("a new leader forgets how far the members had acknowledged the log", ({ cluster }) => {
    const { memberLogs } = cluster["network"]["options"];
    assert(memberLogs instanceof MemberLogs, "the process uses the production code");
    around(memberLogs, "endsOf", (endsOf, replica) => {
      const ends = endsOf(replica);
      ends["furthest"] = (end) => end;
      return ends;
    });
  }),
  inProcess(
    "a client that waits for data is forgotten when its leader loses leadership",
    ({ evaluator: { keyWaits } }) => {
      before(keyWaits, "leadershipLost", () => {
        for (const waiter of [...keyWaits["all"].keys()]) keyWaits.delete(waiter);
      });
    },
  ),
  ...needing("slow-snapshots", [
    replacing(
      "a snapshot begins beside the last one",
      PendingCalls.prototype,
      "afterAll",
      (run: () => void) => run(),
    ),
  ]),
  inProcess("a snapshot lacks a row", ({ storage }) => {
    const { groupSnapshots } = storage;
    const rows = storage["rows"];
    around(groupSnapshots, "export", (write, group, options, done) => {
      const { image } = rows;
      const prefix = u32String(group);
      const row = image.first(prefix + HEADERS, prefix + AFTER_HEADERS);
      const incomplete = new OrderedMap(image);
      if (row !== undefined) incomplete.deleteRange(row.key, `${row.key}\0`);
      rows.image = incomplete.image();
      const applied = write(group, options, done);
      rows.image = image;
      return applied;
    });
  }),
  inProcess("an old snapshot replaces a newer log", ({ group, host, core, storage, life }) => {
    // The files take long to check. Meanwhile, another leader may send the log entries.
    const { groupSnapshots } = storage;
    around(groupSnapshots, "verify", (verify, id, done) => life.post(SLOW_CHECK_MS, () => verify(id, done)));
    const work = group["work"];
    around(work, "stepSnapshot", (step, message) => {
      const { raftLog } = core["raft"];
      const { committed } = raftLog;
      const isOld = message.snapshot !== null && message.snapshot.index <= committed;
      const isReceived = host["incoming"]["transfer"]?.phase === "complete";
      if (!isOld || !isReceived || group.status.leading) return step(message);
      // The core compares the snapshot with its commit index, the log's entries and the term of the leader.
      message.term = core.term;
      raftLog.committed = 0;
      raftLog.matchTerm = (): boolean => false;
      step(message);
      Reflect.deleteProperty(raftLog, "matchTerm");
      if (!core.awaitsSnapshot) raftLog.committed = committed;
    });
  }),
  inProcess("a shared request takes a key for absent if it would have to wait for it", (process) =>
    withRunEvaluations(process, (evaluation) => {
      const { session } = process.evaluator;
      const headerOf = session.headerOf.bind(session);
      around(evaluation, "run", (run, ...given) => {
        session.headerOf = (...key) => {
          const header = headerOf(...key);
          return header === notReady ? null : header;
        };
        const hasRun = run(...given);
        Reflect.deleteProperty(session, "headerOf");
        return hasRun;
      });
    }),
  ),
  inProcess("a leader always believes that it holds a lease", ({ group }) => {
    Object.defineProperty(group, "hasLease", { get: () => group.status.leading });
  }),
];
