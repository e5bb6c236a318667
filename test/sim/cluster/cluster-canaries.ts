// Canaries of Raft, leases, snapshots and members.
import { assert } from "../../../src/base/index";
import { notReady } from "../../../src/kv/index";
import { MessageType } from "../../../src/raft/core/index";
import { MemberLogs } from "../../../src/cluster/membership/member-logs";
import { u32String } from "../../../src/storage/keys";
import { Space } from "../../../src/storage/row-kinds";
import { OrderedMap } from "../storage/ordered-map";
import { keepLostRows } from "../canaries";
import { withRunEvaluations } from "./clients/shared-operations";
import { EXACTLY_ONCE_CANARIES } from "./exactly-once-canaries";
import { GROUP } from "./nodes/cluster-process";
import type { ProcessCanary } from "../canary";

const SLOW_CHECK_MS = 4000;
const HEADERS = String.fromCharCode(Space.header);
const AFTER_HEADERS = String.fromCharCode(Space.header + 1);

export const CLUSTER_CANARIES: readonly ProcessCanary[] = [
  ...EXACTLY_ONCE_CANARIES,
  {
    name: "a vote is sent before it is on disk",
    sabotage: ({ group }) => {
      const work = group["work"];
      const logWork = work["logWork"];
      const append = logWork.append.bind(logWork);
      logWork.append = (message, writer): void => {
        const { voteResp } = MessageType;
        for (const response of message.responses) if (response.type === voteResp) work["deliver"](response);
        message.responses = message.responses.filter(({ type }) => type !== voteResp);
        append(message, writer);
      };
    },
  },
  {
    name: "a leader commits an entry of an earlier term by counting replicas",
    sabotage: ({ core }) => {
      const { raftLog } = core["raft"];
      raftLog.maybeCommit = (index): boolean => {
        if (index <= raftLog.committed || index > raftLog.lastIndex()) return false;
        raftLog.commitTo(index);
        return true;
      };
    },
  },
  {
    name: "a node applies entries that its own log has not synced yet",
    sabotage: ({ core }) => {
      const { raftLog } = core["raft"];
      const has = raftLog.hasNextCommittedEntries.bind(raftLog);
      const next = raftLog.nextCommittedEntries.bind(raftLog);
      const accept = raftLog.acceptApplying.bind(raftLog);
      raftLog.hasNextCommittedEntries = (): boolean => has(true);
      raftLog.nextCommittedEntries = () => next(true);
      raftLog.acceptApplying = (index, bytes): void => accept(index, bytes, true);
    },
  },
  {
    name: "a command is answered before its entry is committed",
    sabotage: ({ evaluator }) => {
      const finish = evaluator.finish.bind(evaluator);
      evaluator.finish = (): number => Math.min(finish(), 0);
    },
  },
  {
    name: "a lease starts when the responses arrive instead of when they were requested",
    sabotage: ({ group, node }) => {
      const lease = group["lease"];
      const heard = lease.heard.bind(lease);
      lease.heard = (from, _, configuration): void => heard(from, node.clock.monotonicMs(), configuration);
    },
  },
  {
    name: "a lease is kept while leadership is handed over",
    sabotage: ({ group }) => {
      group["lease"].surrender = (): void => undefined;
    },
  },
  {
    name: "the hot rows of lost batches stay in memory for the next term",
    sabotage: ({ evaluator }) => keepLostRows(evaluator),
  },
  {
    name: "the log is compacted beyond the state that is on disk",
    sabotage: ({ group, host }) => {
      const work = group["work"];
      const applied = work.applied.bind(work);
      work.applied = (index): void => {
        applied(index);
        const { log } = group;
        if (index < log.firstIndex() + 100) return;
        const term = log.term(index);
        if (typeof term !== "number") return;
        host["log"].batch.compact(GROUP, index, term);
        log.compacted(index, term);
      };
    },
  },
  {
    name: "a restarted node forgets that it may have promised not to vote",
    sabotage: ({ group }) => group["work"].candidacy.promise.waive(),
  },
  {
    name: "a node claims to follow in all groups for which it is sent pulses",
    sabotage: ({ host }) => {
      const { pulses } = host["surroundings"];
      const { sender } = pulses["options"];
      const sendNow = sender.sendNow.bind(sender);
      sender.sendNow = (to, part): void =>
        sendNow(
          to,
          "pulse" in part ? part : { pulseAnswer: { ...part.pulseAnswer, hasList: true, exceptions: [] } },
        );
    },
  },
  {
    name: "the lease of an idle group starts when pulses are answered instead of when they were sent",
    sabotage: ({ host, node }) => {
      const { pulses } = host["surroundings"];
      const answered = pulses.answered.bind(pulses);
      pulses.answered = (from, answer): void =>
        answered(from, { ...answer, pulseMs: node.clock.monotonicMs() });
    },
  },
  {
    name: "a group rests on although no more pulses come",
    sabotage: ({ host }) => {
      const { pulses } = host["surroundings"];
      const received = pulses.received.bind(pulses);
      pulses.received = (from, pulse, sentMs): void => {
        received(from, pulse, sentMs);
        pulses["incoming"].get(from)!.tick = (): void => undefined;
      };
    },
  },
  {
    name: "a read is answered one batch too early",
    sabotage: ({ evaluator }) => {
      const finish = evaluator.finish.bind(evaluator);
      evaluator.finish = (): number => {
        const hasWritten = evaluator.session.hasWritten;
        const sequence = finish();
        if (hasWritten || sequence <= 0) return sequence;
        return sequence - 1 > evaluator.releasedSequence ? sequence - 1 : 0;
      };
    },
  },
  {
    name: "a leader without a lease answers reads without asking the other nodes",
    sabotage: ({ group, life }) => {
      group.confirmLeadership = (done): void => life.post(0, () => done(true));
    },
  },
  {
    name: "the clock of a new leader may start below the times of the last leader",
    sabotage: ({ evaluator }) => {
      const leading = evaluator.leadership.leading.bind(evaluator.leadership);
      evaluator.leadership.leading = (term): void => {
        const hlc = evaluator.hlc;
        const observe = hlc.observe.bind(hlc);
        hlc.observe = (): void => undefined;
        leading(term);
        hlc.observe = observe;
      };
    },
  },
  {
    name: "a voter that has lost its data is let in",
    needs: ["new-nodes"],
    sabotage: ({ cluster }) => {
      const network = cluster["network"];
      const { nodes } = network["options"].directory;
      const greeted = network["greeted"].bind(network);
      network["greeted"] = (hello) => {
        const known = nodes.get(hello.from)?.incarnation ?? network["record"]?.founders.get(hello.from);
        return greeted({
          ...hello,
          start: undefined,
          incarnation: known ?? hello.incarnation,
          lastIndex: Number.MAX_SAFE_INTEGER,
          otherLogs: hello.otherLogs.map((log) => ({ ...log, lastIndex: Number.MAX_SAFE_INTEGER })),
        });
      };
    },
  },
  {
    name: "a new leader forgets how far the members had acknowledged the log",
    sabotage: ({ cluster }) => {
      const { memberLogs } = cluster["network"]["options"];
      assert(memberLogs instanceof MemberLogs, "the process uses the production code");
      const endsOf = memberLogs["endsOf"].bind(memberLogs);
      memberLogs["endsOf"] = (replica) => {
        const ends = endsOf(replica);
        ends["furthest"] = (end) => end;
        return ends;
      };
    },
  },
  {
    name: "a client that waits for data is forgotten when its leader loses leadership",
    sabotage: ({ evaluator: { keyWaits } }) => {
      const leadershipLost = keyWaits.leadershipLost.bind(keyWaits);
      keyWaits.leadershipLost = (): void => {
        for (const waiter of [...keyWaits["all"].keys()]) keyWaits.delete(waiter);
        leadershipLost();
      };
    },
  },
  {
    name: "a snapshot lacks a row",
    sabotage: ({ storage }) => {
      const { groupSnapshots } = storage;
      const rows = storage["rows"];
      const write = groupSnapshots.export.bind(groupSnapshots);
      groupSnapshots.export = (group, options, done) => {
        const { image } = rows;
        const prefix = u32String(group);
        const row = image.first(prefix + HEADERS, prefix + AFTER_HEADERS);
        const incomplete = new OrderedMap(image);
        if (row !== undefined) incomplete.deleteRange(row.key, `${row.key}\0`);
        rows.image = incomplete.image();
        const applied = write(group, options, done);
        rows.image = image;
        return applied;
      };
    },
  },
  {
    name: "an old snapshot replaces a newer log",
    sabotage: ({ group, host, core, storage, life }) => {
      // The files take long to check. Meanwhile, another leader may send the log entries.
      const { groupSnapshots } = storage;
      const verify = groupSnapshots.verify.bind(groupSnapshots);
      groupSnapshots.verify = (id, done): void => life.post(SLOW_CHECK_MS, () => verify(id, done));
      const work = group["work"];
      const step = work.stepSnapshot.bind(work);
      work.stepSnapshot = (message): void => {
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
      };
    },
  },
  {
    name: "a shared request takes a key for absent if it would have to wait for it",
    sabotage: (process) =>
      withRunEvaluations(process, (evaluation) => {
        const { session } = process.evaluator;
        const run = evaluation["run"].bind(evaluation);
        const headerOf = session.headerOf.bind(session);
        evaluation["run"] = (...given): boolean => {
          session.headerOf = (...key) => {
            const header = headerOf(...key);
            return header === notReady ? null : header;
          };
          const hasRun = run(...given);
          Reflect.deleteProperty(session, "headerOf");
          return hasRun;
        };
      }),
  },
  {
    name: "a leader always believes that it holds a lease",
    sabotage: ({ group }) => {
      Object.defineProperty(group, "hasLease", { get: () => group.status.leading });
    },
  },
];
