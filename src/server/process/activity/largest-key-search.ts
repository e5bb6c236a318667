// Searches the groups that this node leads for their largest Redis keys. Sizes are those of MEMORY USAGE.
//
// It reads the headers page by page, and pauses in between: much longer if clients keep the thread busy. Most headers tell their size. For
// the other keys it runs the command.
import { setTimeout as sleep } from "node:timers/promises";
import { ParsedCommand, typeName } from "../../../protocols/redis/index";
import type { CommandRequests } from "../../../protocols/redis/index";
import type { LargeKey, LargestKeys } from "../../../cluster/control/index";
import { OwnedView } from "../../../database/kv/index";
import type { Evaluator } from "../../../database/kv/index";
import type { FullNode } from "../../protocol-wiring/index";
import {
  PACKED_MAX_BYTES,
  Space,
  VALUE_HEADER_MAX_BYTES,
  ValueType,
  databaseOfKey,
  decodeValueHeader,
  hasElementRows,
  keyExpiryOf,
  spaceRange,
  userKeyOfHeader,
  valueHeaderLength,
} from "../../../storage/engine/index";
import type { ScanPage } from "../../../storage/engine/index";
import { MAX_KEY_BYTES } from "./hot-key-watch";

type Key = Pick<LargeKey, "database" | "key" | "type">;

const PAGE = {
  maxRows: 500,
  maxBytes: 256 * 1024,
  valuePrefixBytes: VALUE_HEADER_MAX_BYTES + PACKED_MAX_BYTES,
} as const;
const PAGE_PAUSE_MS = 20;
const COMMAND_PAUSE_MS = 2;
/** Above this share of the thread's time, a pause is longer by this factor. */
const BUSY = { share: 0.5, factor: 10 } as const;
const COMMAND_TIMEOUT_MS = 2000;
/** The search rests this long after the last question. */
const ASKED_MS = 15_000;
const LISTED_KEYS = 50;

export class LargestKeySearch {
  private readonly found: { -readonly [Name in keyof LargestKeys]: LargestKeys[Name] };
  private readonly steps = this.searchGroups();
  private untilMs = 0;
  private isRunning = false;

  constructor(
    private readonly redis: FullNode["redis"],
    private readonly requests: CommandRequests,
    private readonly stopped: AbortSignal,
  ) {
    this.found = {
      keys: [],
      examined: 0,
      startedMs: redis.clock.wallMs(),
      isFinished: false,
      hasGaps: false,
    };
  }

  /** Lets the search go on for a while, and returns what it has found so far. */
  advance(): LargestKeys {
    this.untilMs = this.redis.clock.monotonicMs() + ASKED_MS;
    if (!this.isRunning) void this.run();
    return { ...this.found };
  }

  cancel(): void {
    this.untilMs = 0;
  }

  private async run(): Promise<void> {
    const { found, redis, stopped } = this;
    this.isRunning = true;
    while (!found.isFinished && !stopped.aborted && redis.clock.monotonicMs() < this.untilMs) {
      const step = await this.steps.next();
      if (step.done === true) found.isFinished = true;
      else await pause(step.value);
    }
    this.isRunning = false;
  }

  /** Yields the pauses. */
  private async *searchGroups(): AsyncGenerator<number, void> {
    const led = this.redis.placement.all.flatMap(({ evaluator }) =>
      evaluator?.serves === true ? [evaluator] : [],
    );
    for (const evaluator of led) yield* this.searchGroup(evaluator);
  }

  private async *searchGroup(evaluator: Evaluator): AsyncGenerator<number, void> {
    const headers = spaceRange(Space.header);
    for (let { lower } = headers; evaluator.serves; yield PAGE_PAUSE_MS) {
      // A view for each page, because a long-lived one would keep deleted rows on the disk.
      const view = new OwnedView(evaluator.views.pinApplied());
      const page = await new Promise<ScanPage>((resolve) => view.scan(lower, headers.upper, PAGE, resolve));
      view.release();
      for (const unsized of page.keys.flatMap((row, at) => this.examine(view, row, page.values[at]!))) {
        yield COMMAND_PAUSE_MS;
        this.note(unsized, await this.usageOf(unsized));
      }
      if (page.done) return;
      lower = `${page.keys.at(-1)!}\0`;
    }
    this.found.hasGaps = true;
  }

  /** Returns the key if its header does not tell its size. */
  private examine({ databases, nowMs }: OwnedView, row: string, value: string): Key[] {
    const header = decodeValueHeader(value);
    const [database, expiryMs] = [databases.indexOf(databaseOfKey(row)), keyExpiryOf(header)];
    if (database < 0 || (expiryMs !== 0 && expiryMs <= nowMs)) return [];
    this.found.examined++;
    const key = { database, key: userKeyOfHeader(row), type: typeName(header.type) };
    const isString = header.type === ValueType.string;
    if (hasElementRows(header) || (!isString && value.length === PAGE.valuePrefixBytes)) return [key];
    const valueBytes = isString
      ? valueHeaderLength(header.expiryMs, header.length) + header.length
      : value.length;
    this.note(key, row.length + valueBytes);
    return [];
  }

  /** 0 if the key is gone. */
  private usageOf({ database, key }: Key): Promise<number> {
    const { table, access } = this.redis;
    const commands = [new ParsedCommand(table, ["MEMORY", "USAGE", key])];
    const caller = { user: access.userOfOtherNode(undefined), remoteAddress: "console" };
    const request = { commands, database, isTransaction: false, timeoutMs: COMMAND_TIMEOUT_MS, ...caller };
    return new Promise((resolve) =>
      this.requests.run(request, (outcome) => {
        if (outcome.kind === "failed") this.found.hasGaps = true;
        resolve(outcome.kind === "failed" ? 0 : Number(outcome.replies[0]));
      }),
    );
  }

  private note({ key, ...rest }: Key, bytes: number): void {
    const { found } = this;
    if (bytes <= (found.keys[LISTED_KEYS - 1]?.bytes ?? 0)) return;
    const entry = { ...rest, key: key.slice(0, MAX_KEY_BYTES), isCut: key.length > MAX_KEY_BYTES, bytes };
    found.keys = [...found.keys, entry].sort((a, b) => b.bytes - a.bytes).slice(0, LISTED_KEYS);
  }
}

async function pause(ms: number): Promise<void> {
  const before = performance.eventLoopUtilization();
  await sleep(ms, undefined, { ref: false });
  if (performance.eventLoopUtilization(before).utilization > BUSY.share)
    await sleep((BUSY.factor - 1) * ms, undefined, { ref: false });
}
