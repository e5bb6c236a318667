// Measures a group while this node leads it: its size, its load, and the lag of its replicas.
import type { Evaluator } from "../../../database/kv/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { Needs } from "../cluster-scope";
import { LogTimes } from "../log-times";
import { estimateSize } from "./group-size";
import type { SizedStorage } from "./group-size";
import type { LedGroup } from "./report-format";

export interface MeteredGroup {
  readonly raft: Pick<RaftGroup, "id" | "status" | "progress" | "elections" | "report">;
  readonly evaluator: Pick<Evaluator, "rowsTotal">;
}

export interface MeterOptions extends Needs<"self" | "isConnected"> {
  readonly storage: SizedStorage;
}

/** The size of a group is measured this often while flushes and compactions are likely, and rarely afterwards. */
const BUSY_SIZE_MS = 5000;
const IDLE_SIZE_MS = 60_000;
const IDLE_AFTER_MS = 120_000;
/** Compactions change little in a smaller group. */
const SMALL_BYTES = 64 * 1024;

export class GroupMeter {
  readonly term: number;
  private readonly leaderlessMs: number;
  private readonly commits = new LogTimes();
  private rowsPerSecond = 0;
  private rowsTotal: number;
  private sizedMs = Number.NEGATIVE_INFINITY;
  private written = { index: 0, atMs: 0 };
  private lagsMs = new Map<number, number>();

  /** `bytes` is the size until the first measurement arrives. */
  constructor(
    private readonly group: MeteredGroup,
    private readonly options: MeterOptions,
    private bytes: number,
    private sampledMs: number,
  ) {
    const { status, elections } = group.raft;
    this.term = status.term;
    this.leaderlessMs = elections.wasHandedOver ? 0 : Math.ceil(group.raft.report().lastContactMs ?? 0);
    this.rowsTotal = group.evaluator.rowsTotal;
    this.commits.add(status.commitIndex, sampledMs);
  }

  /** Call this every second, unless the node is idle. Nothing has happened between the last call and `sinceMs`. */
  sample(nowMs: number, sinceMs: number): void {
    this.commits.unchangedUntil(sinceMs);
    const { raft, evaluator } = this.group;
    const { commitIndex } = raft.status;
    const { rowsTotal } = evaluator;
    this.rowsPerSecond = Math.round(
      ((rowsTotal - this.rowsTotal) * 1000) / Math.max(1, nowMs - Math.max(sinceMs, this.sampledMs)),
    );
    this.rowsTotal = rowsTotal;
    this.sampledMs = nowMs;
    const matches = [...raft.progress].map(([node, { match }]) => [node, match] as const);
    this.lagsMs = new Map(
      matches.map(([node, match]) => [node, Math.round(this.commits.msBehind(match, nowMs))]),
    );
    this.commits.add(commitIndex, nowMs);
    this.commits.forgetBefore(Math.min(...matches.map(([, match]) => match)));
    if (commitIndex !== this.written.index) this.written = { index: commitIndex, atMs: nowMs };
    const settledMs = this.written.atMs + (this.bytes < SMALL_BYTES ? BUSY_SIZE_MS : IDLE_AFTER_MS);
    if (nowMs - this.sizedMs < (this.sizedMs >= settledMs ? IDLE_SIZE_MS : BUSY_SIZE_MS)) return;
    this.sizedMs = nowMs;
    estimateSize(this.options.storage, raft.id, (bytes) => {
      this.bytes = bytes;
    });
  }

  report(): LedGroup {
    const { self, isConnected } = this.options;
    const { id, progress } = this.group.raft;
    const replicas = [...progress].map(([node, { isLearner, isAnswering }]) => ({
      node,
      isVoter: !isLearner,
      isAnswering: node === self || (isAnswering && isConnected(node)),
      lagMs: node === self ? 0 : (this.lagsMs.get(node) ?? 0),
    }));
    const { term, bytes, rowsPerSecond, leaderlessMs } = this;
    return { group: id, term, bytes, rowsPerSecond, leaderlessMs, replicas };
  }
}
