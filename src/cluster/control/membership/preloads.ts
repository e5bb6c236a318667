// Before a planned handover, the leader names its hottest rows, and the successor reads them.
//
// A follower cannot keep hot rows, because it does not see what the log changes. So it drops the values. Their blocks stay in
// RocksDB's cache and in the page cache, and the first requests need not wait for the disk. Nothing depends on a preload's success.
import { Layout, Level, reached } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import type { CallHandler, PeerService } from "../../../database/dispatch/index";
import { RowKeys } from "../../../storage/engine/index";
import type { Needs } from "../cluster-scope";

const PAGE = Layout.of({ group: Layout.u32, keys: Layout.text(Layout.varint).list() }).format(1);
type Page = LaidOut<typeof PAGE>;

export const PRELOAD_SERVICE: PeerService<Page, null> = {
  name: "preload",
  codec: {
    encodeInput: (page) => PAGE.toMessage(page),
    // No node has group 0.
    decodeInput: (bytes) => PAGE.ofMessage(bytes) ?? { group: 0, keys: [] },
    encodeOutput: () => Buffer.alloc(0),
    decodeOutput: () => null,
  },
};

const LONGEST_MS = 1000;
/** With less time, a healthy successor might look silent. */
const LEAST_TIMEOUT_MS = 50;
const MAX_PAGES = 200;
const PAGE_ROWS = 128;
/** The CPU time of a page on both nodes. A clock would also count the wait for the disk. */
const PAGE_WORK_MS = 1;
/** With this many rows in a job, several threads share a page. */
const JOB_ROWS = 32;

export class Preloads {
  /** This node refuses pages. If the whole cluster stops, its leader must not wait, or it would lose its majority before its clients. */
  isStopping = false;

  constructor(
    private readonly scope: Needs<
      "replicas" | "calls" | "level" | "pacer" | "clock" | "scheduler" | "storage"
    >,
  ) {}

  /**
   * The group goes on serving. Calls `done` once, possibly at once, and at the latest after a second or `limitMs`. It gets false if the
   * successor has refused a page or has not answered.
   */
  readonly preload = (
    group: number,
    to: number,
    done: (hasAnswered: boolean) => void,
    limitMs = LONGEST_MS,
  ): void => {
    const { replicas, calls, level, pacer, clock, scheduler } = this.scope;
    const evaluator = replicas.find((replica) => replica.group === group)?.evaluator;
    if (evaluator === undefined || level.current < Level.preloads) return done(true);
    const endMs = clock.monotonicMs() + Math.min(limitMs, LONGEST_MS);
    const leftMs = (): number => Math.floor(endMs - clock.monotonicMs());
    const pages = evaluator.hotKeys(PAGE_ROWS);
    const send = (sentPages: number): void => {
      const timeoutMs = leftMs();
      const keys = evaluator.available && sentPages < MAX_PAGES ? pages.next().value : undefined;
      if (keys === undefined || timeoutMs < LEAST_TIMEOUT_MS) return done(true);
      calls.send(to, { service: PRELOAD_SERVICE, input: { group, keys }, timeoutMs }, (answer) => {
        if (typeof answer === "string") return done(false);
        const restMs = Math.ceil(pacer.restMs(PAGE_WORK_MS));
        if (leftMs() - restMs < LEAST_TIMEOUT_MS) done(true);
        else scheduler.after(restMs, () => send(sentPages + 1));
      });
    };
    send(0);
  };

  readonly serve: CallHandler<Page, null> = ({ group, keys }, answer) => {
    const { replicas, storage } = this.scope;
    const raft = replicas.find((replica) => replica.group === group)?.raft;
    if (this.isStopping || raft?.failed !== false) return answer(undefined);
    if (keys.length === 0) return answer(null);
    reached("a successor preloads hot rows");
    let openJobs = Math.ceil(keys.length / JOB_ROWS);
    const jobEnded = (): void => {
      if (--openJobs === 0) answer(null);
    };
    for (let at = 0; at < keys.length; at += JOB_ROWS) {
      const job = new RowKeys();
      for (const key of keys.slice(at, at + JOB_ROWS)) job.add(key);
      storage.loadBytes(group, job, () => undefined, jobEnded);
    }
  };
}
