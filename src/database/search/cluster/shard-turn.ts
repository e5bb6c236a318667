// Waits until an index of a leader has everything that a query must see.

import { BasaltError } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import { answerOf } from "../../kv/index";
import type { Site, Steps } from "../../kv/index";
import { timeout } from "../language/words";
import type { ShardIndex, Turn, Waiter } from "../replicas/shard-index";
import { ShardView } from "../replicas/shard-view";

/** FT.INFO waits this long for the end of a build, and so does a query right after FT.ALTER. So a small index is complete at once. */
export const BUILD_WAIT_MS = 200;
/** A very short timeout should not fail only because one round of the index is under way. */
const LEAST_WAIT_MS = 50;

/** A replica that has applied this entry shows everything that clients have been told. */
export interface ReadPoint {
  readonly index: number;
  readonly term: number;
  /** The query judges expiry by this time. */
  readonly nowMs: number;
}

export interface TurnSurroundings {
  readonly scheduler: Scheduler;
  /** With `log`, the leader logs its time first. undefined if this node does not lead. */
  readonly pointAt: (site: Site, time: "read" | "log", done: (point: ReadPoint | undefined) => void) => void;
}

export class ShardTurn {
  constructor(
    private readonly surroundings: TurnSurroundings,
    private readonly site: Site,
    private readonly leftMs: () => number,
  ) {}

  point(time: "read" | "log"): Steps<ReadPoint | undefined> {
    return answerOf((done) => this.surroundings.pointAt(this.site, time, done));
  }

  /** Returns whether the index is built within this time. */
  *awaitBuild(index: ShardIndex, point: ReadPoint, waitMs: number): Steps<boolean> {
    if (index.builtShare === 1 || index.isPaused || waitMs <= 0) return index.builtShare === 1;
    const turn = yield* this.turn(index, point, "watch", waitMs);
    if (turn instanceof ShardView) turn.release();
    return index.builtShare === 1;
  }

  /** The caller must call the index's thread at once. undefined if this node has lost its leadership. */
  *viewAt(index: ShardIndex, point: ReadPoint, acceptsUnfinished: boolean): Steps<ShardView | undefined> {
    const build = acceptsUnfinished ? "ignore" : "hurry";
    let turn =
      index.isPaused && !acceptsUnfinished ? undefined : yield* this.turn(index, point, build, this.leftMs());
    if (turn === "due") {
      // A reply may leave out an expired key only if its time is logged (kv/long/long-reads.ts).
      if ((yield* this.point("log"))?.term !== point.term) return undefined;
      const logged = yield* this.point("read");
      if (logged === undefined) return undefined;
      turn = yield* this.turn(index, { ...logged, nowMs: point.nowMs }, build, this.leftMs());
    }
    if (turn instanceof ShardView || turn === "due") return turn === "due" ? undefined : turn;
    if (turn !== undefined) throw turn;
    if (index.builtShare === 1) throw timeout();
    const progress = `shard ${this.site.group} has ${Math.floor(100 * index.builtShare)}% of its keys`;
    throw new BasaltError(
      "SEARCH_BUILDING",
      index.isPaused
        ? `The build of the index is paused until the disk has more room than min-free-disk: ${progress}`
        : `The index is being built: ${progress}. FT.INFO shows the progress`,
    );
  }

  private turn(
    index: ShardIndex,
    point: ReadPoint,
    build: Waiter["build"],
    waitMs: number,
  ): Steps<Turn | undefined> {
    return answerOf((resume) => {
      let cancel = (): void => undefined;
      const done = (turn: Turn): void => {
        cancel();
        resume(turn);
      };
      const waiter = { index: point.index, nowMs: point.nowMs, build, done };
      index.wait(waiter);
      if (!index.waiters.has(waiter)) return;
      cancel = this.surroundings.scheduler.after(
        Math.max(waitMs, LEAST_WAIT_MS),
        () => index.waiters.delete(waiter) && resume(undefined),
      );
    });
  }
}
