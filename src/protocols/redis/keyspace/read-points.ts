// Where a read of all keys begins in each group.
//
// A node reads the groups of which it has a copy itself (for the others, see remote-view.ts). Its copy may be behind that of the leader.
// So it first asks
// the leader for a *read point*: a copy that has applied the log up to this entry shows everything that clients have been
// told.
//
//   client      node 1                              leader of groups 2 and 3
//   DBSIZE ──▶  READPOINT read 2 3 ───────────────▶ waits until all earlier writes are applied
//               waits until its own copies have  ◀─ group 2: entry 70, group 3: entry 15
//               applied these entries, and counts
//          ◀──  the sum
//
// So only a few numbers travel between the nodes, whatever the size of the reply, and a change of leaders does not disturb a
// read that has begun. There is one exception: if the reply leaves out an expired key, the leader must log the time before the
// reply is sent (kv/long/long-reads.ts explains why). It must lead in the same term as before. Another leader may have found
// the key alive.
import { assert } from "../../../base/primitives/index";
import { answersOf, effectsNotProposed } from "../../../database/kv/index";
import type { Evaluator, LongReadClient, Reader, Site, Steps } from "../../../database/kv/index";
import { ReplyParser, encodeCommand } from "../../../formats/resp/index";
import type { AskingClient, CommandForwarder } from "../path/forwarding/command-forwarder";

export interface ReadPoint {
  readonly group: number;
  /** The copy of the group must have applied the log up to this entry. */
  readonly index: number;
  /** The read judges expiry by this time. From now on, the leader judges by no earlier one. */
  readonly nowMs: number;
  readonly term: number;
  /** The operations that the leader's node has written. */
  readonly operationsTotal: number;
}

/**
 * `log`: the leader logs the time of the read point before it answers. `locked`: the same while the asking node has locked all keys. A
 * read would wait for that lock.
 */
export type TimeUse = "log" | "read" | "locked";

export const READPOINT = "READPOINT";

type Answer = (points: readonly ReadPoint[]) => void;

/** Asks the leaders of all these groups. The answer lacks groups without a leader. */
export function* readPoints(
  client: AskingClient & LongReadClient,
  sites: readonly Site[],
  time: TimeUse,
  nodeId: number,
  forwarder: CommandForwarder | undefined,
): Steps<readonly ReadPoint[]> {
  const asks: ((done: Answer) => void)[] = [];
  for (const leader of new Set(sites.map((site) => site.leader))) {
    const led = sites.filter((site) => site.leader === leader);
    if (leader === nodeId) {
      asks.push((done) => pointsHere(client, led, time, done));
    } else if (leader !== 0 && forwarder !== undefined) {
      const request = encodeCommand([READPOINT, time, ...led.map(({ group }) => String(group))]);
      const limits = { whileLeading: led[0] };
      asks.push((done) =>
        forwarder.callStandIn(leader, client, request, (reply) => done(pointsOf(reply)), limits),
      );
    }
  }
  return (yield* answersOf(asks)).flat();
}

/** The read points of groups that this node leads. */
export function pointsHere(
  client: LongReadClient,
  sites: readonly Site[],
  time: TimeUse,
  done: Answer,
): void {
  // Another node may ask about a group that was removed.
  if (sites.length === 0) return done([]);
  const points: ReadPoint[] = [];
  let missing = sites.length;
  const answered = (point: ReadPoint | undefined): void => {
    if (point !== undefined) points.push(point);
    if (--missing === 0) done(points);
  };
  for (const { group, evaluator } of sites) {
    if (evaluator?.available !== true) answered(undefined);
    else if (time === "locked") evaluator.whenFree(() => lockedPointOf(group, evaluator, answered));
    else pointOf(client, group, evaluator, time, answered);
  }
}

/** Waits for everything that the real read would have to wait for. To log the time, it runs a long read that reads nothing. */
function pointOf(
  client: LongReadClient,
  group: number,
  evaluator: Evaluator,
  time: TimeUse,
  done: (point: ReadPoint | undefined) => void,
): void {
  const term = evaluator.leadershipTerm;
  const pointAt = (nowMs: number): ReadPoint => {
    const { appliedIndex, statistics } = evaluator;
    return {
      group,
      index: appliedIndex,
      nowMs: Math.floor(nowMs),
      term,
      operationsTotal: statistics.operationsTotal,
    };
  };
  const end = (point: ReadPoint | undefined): void =>
    done(evaluator.leadershipTerm === term ? point : undefined);
  if (time === "read") return evaluator.views.locate((view) => end(view && pointAt(view.nowMs)));
  let point: ReadPoint | undefined;
  const steps = function* (reader: Reader): Steps {
    reader.fixTime();
    point = pointAt(reader.nowMs);
  };
  evaluator.longReads.run(client, steps, (sequence) => end(sequence >= 0 ? point : undefined));
}

/** No key can change, so the entry that logs the time comes after all writes. */
function lockedPointOf(
  group: number,
  evaluator: Evaluator,
  done: (point: ReadPoint | undefined) => void,
): void {
  const sequence = evaluator.available ? evaluator.logTime() : effectsNotProposed;
  if (sequence < 0) return done(undefined);
  const { leadershipTerm: term, scheduler, session, statistics } = evaluator;
  const point = {
    group,
    nowMs: Math.floor(session.nowMs),
    term,
    operationsTotal: statistics.operationsTotal,
  };
  const released = (): void =>
    scheduler.atTurnEnd("evaluate", () => done({ ...point, index: evaluator.committedIndex }));
  // A standby logs nothing.
  if (sequence <= evaluator.releasedSequence) return released();
  evaluator.waitFor(sequence, {
    released,
    lost: () => scheduler.atTurnEnd("evaluate", () => done(undefined)),
  });
}

export function encodedNumbers({ group, index, nowMs, term, operationsTotal }: ReadPoint): readonly number[] {
  return [group, index, nowMs, term, operationsTotal];
}

function pointsOf(answer: Buffer | undefined): readonly ReadPoint[] {
  if (answer === undefined) return [];
  const parser = new ReplyParser();
  parser.push(answer);
  const reply = parser.next();
  if (!Array.isArray(reply)) return [];
  return reply.map((item) => {
    const numbers = Array.isArray(item) ? item.map(Number) : [];
    assert(numbers.length === 5, "a read point has five numbers");
    const [group = 0, index = 0, nowMs = 0, term = 0, operationsTotal = 0] = numbers;
    return { group, index, nowMs, term, operationsTotal };
  });
}
