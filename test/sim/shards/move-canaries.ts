// Canaries of moves: bugs that are put into every process on purpose. Each breaks one rule of src/cluster/control/moves/README.md.
import type { Envelope } from "../../../src/cluster/control/moves/move-messages";
import type { CutOptions } from "../../../src/cluster/control/backups/backup-cut";
import type { LockEvent } from "../../../src/database/transactions/index";
import type { Evaluator } from "../../../src/database/kv/index";
import { inProcess, needing } from "../canary";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { ProcessCanary } from "../canary";
import { around } from "../hooks";
import { participantOf } from "./transaction-notes";

const SLOW_APPLY_MS = 300;
const SLOW_PIN_MS = 150;

type Told = (event: LockEvent) => void;

function inEvaluators(
  name: string,
  sabotage: (evaluator: Evaluator, process: ClusterProcess) => void,
): ProcessCanary {
  return inProcess(name, (process) => process.eachReplica(({ evaluator }) => sabotage(evaluator, process)));
}

/** Changes the requests that arrive at a leader. */
function onRequests(name: string, change: (envelope: Envelope, evaluator: Evaluator) => void): ProcessCanary {
  return inProcess(name, ({ assembled, replicas }) => {
    const { moves } = assembled.shards;
    around(moves, "answer", (answer, envelope, body) => {
      const replica = replicas.find(({ group }) => group.id === envelope.group);
      const copy = { ...envelope, request: { ...envelope.request } } as Envelope;
      if (replica !== undefined) change(copy, replica.evaluator);
      return answer(copy, body);
    });
  });
}

export const MOVE_CANARIES: readonly ProcessCanary[] = [
  inProcess("a source serves its keys until Release is applied", ({ placement: { owners }, life }) => {
    around(owners, "setOwned", (setOwned, group, keys) => {
      const isRelease = keys !== undefined && owners["owned"].get(group)?.without(keys).isEmpty === false;
      if (isRelease) life.post(SLOW_APPLY_MS, () => setOwned(group, keys));
      else setOwned(group, keys);
    });
  }),
  onRequests("a late Begin counts as a new attempt", ({ name, request }, { ownership: { row } }) => {
    if (name === "begin" && row?.move?.phase === "receiving" && row.move.chunks > 0)
      Object.assign(request, { attempt: row.move.attempt + 1 });
  }),
  onRequests("a target takes a chunk at any position", ({ name, request }, { ownership: { row } }) => {
    if (name === "chunk" && row?.move?.phase === "receiving")
      Object.assign(request, { number: row.move.chunks, isBulk: false });
  }),
  inEvaluators("a source does not wait until the changes that it sends are applied", ({ views }) => {
    views.whenApplied = (_, run) => {
      run();
      return () => undefined;
    };
  }),
  inEvaluators("a target sweeps keys that are arriving", ({ ownership }) => {
    ownership.receives = (): boolean => false;
  }),
  inEvaluators("a freeze ignores prepared transactions", ({ locks }) => {
    around(locks, "whenNone", (whenNone, resume) => {
      if (resume.name !== "freezeWhenFree") return whenNone(resume);
      const others = locks.count;
      locks.count = 0;
      resume();
      locks.count += others;
    });
  }),
  inProcess("a transaction over all keys may leave out a new group", (process) =>
    process.eachReplica(({ group }) => {
      Object.assign(participantOf(process, group.id).participant, { namesAllGroups: () => true });
    }),
  ),
  onRequests("a target does not raise its clock", (envelope) => {
    const clock = { ms: 0, counter: 0 };
    Object.assign(envelope, { clock });
    if (envelope.name === "own") Object.assign(envelope.request, { clock });
  }),
  inEvaluators("a target keeps the cached rows of an earlier stay", (evaluator) => {
    evaluator.forgetRows = (): boolean => true;
  }),
  inEvaluators("sessions see the rows of keys that their group does not own", ({ ownership }) => {
    ownership.visible = (page) => page;
  }),
  inEvaluators("Release leaves watchers and waiting clients where they are", ({ ownership }) => {
    ownership["sendAway"] = (): void => undefined;
  }),
  {
    name: "a backup pins its shards one after the other, without stopping writes",
    needs: ["backups"],
    sabotage: ({ cluster, life }) => {
      const { options } = cluster["backups"] as unknown as { options: CutOptions };
      const { ask } = options;
      const lock = {
        lock: (told: Told) => told("locked"),
        unlock: (told: Told) => told("held"),
        cancel: () => undefined,
      };
      const askLate = async (...[group, name, ...rest]: Parameters<typeof ask>) => {
        if (name === "pin") await new Promise<void>((resume) => life.post(group * SLOW_PIN_MS, resume));
        return ask(group, name, ...rest);
      };
      Object.assign(options, { newLock: () => lock, ask: askLate });
    },
  },
  ...needing("archive", [
    inEvaluators(
      "the clocks of groups do not follow one another, so a moment of the archive cuts through a transaction",
      ({ hlc }) => {
        hlc.follow = () => undefined;
      },
    ),
  ]),
];
