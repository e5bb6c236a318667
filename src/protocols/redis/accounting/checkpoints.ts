// SAVE and BGSAVE: makes checkpoints and remembers how they went, for LASTSAVE and INFO.
//
// A checkpoint is a copy of all data at one moment. It can be archived, or opened as a data directory. Writes are
// durable without checkpoints.
//
// Names consist of the time to the second and a number, so they sort by age: 20261124T193817Z-0001.
import type { BasaltError, Clock } from "../../../base/primitives/index";
import type { LiveSettings } from "../../../database/facade/index";
import type { Storage } from "../../../storage/engine/index";

export interface CheckpointsOptions {
  readonly storage: Storage;
  readonly clock: Clock;
  readonly settings: LiveSettings;
  /** Operations written since the server started. */
  readonly operations: () => number;
  readonly ended: (ms: number) => void;
}

/** Called when a checkpoint has ended. `failure` is undefined if it succeeded. */
export type CheckpointEnd = (failure: BasaltError | undefined) => void;

export class Checkpoints {
  /** Seconds since 1970 of the last successful checkpoint. Before the first one, the start of the server. */
  lastSavedAtSeconds: number;
  lastFailure: BasaltError | undefined;
  lastDurationSeconds = -1;
  lastName = "";
  savedTotal = 0;
  failedTotal = 0;
  private begunAtMs: number | undefined;
  private operationsSaved = 0;
  /** Requests that came while a checkpoint was running. The next checkpoint answers them all. */
  private waiting: CheckpointEnd[] = [];

  constructor(private readonly options: CheckpointsOptions) {
    const newest = options.storage.checkpoints().at(-1);
    this.lastName = newest ?? "";
    this.lastSavedAtSeconds = Math.floor((timeOfName(newest) ?? options.clock.wallMs()) / 1000);
  }

  get isRunning(): boolean {
    return this.begunAtMs !== undefined;
  }

  /** How long the running checkpoint has taken so far; -1 if none is running. */
  get runningSeconds(): number {
    if (this.begunAtMs === undefined) return -1;
    return Math.floor((this.options.clock.monotonicMs() - this.begunAtMs) / 1000);
  }

  get changesSinceLast(): number {
    return this.options.operations() - this.operationsSaved;
  }

  /** Starts a checkpoint. None may be running. */
  begin(end: CheckpointEnd = () => undefined): void {
    const { storage, clock, settings, operations } = this.options;
    const begunAtMs = clock.monotonicMs();
    this.begunAtMs = begunAtMs;
    const wallMs = clock.wallMs();
    const operationsBefore = operations();
    const name = this.nextName(wallMs);
    storage.checkpoint(name, settings.checkpointsKept, (failure) => {
      this.begunAtMs = undefined;
      const ms = clock.monotonicMs() - begunAtMs;
      this.lastDurationSeconds = Math.floor(ms / 1000);
      this.lastFailure = failure;
      if (failure === undefined) {
        this.savedTotal++;
        this.lastName = name;
        this.lastSavedAtSeconds = Math.floor(clock.wallMs() / 1000);
        this.operationsSaved = operationsBefore;
      } else {
        this.failedTotal++;
      }
      this.options.ended(ms);
      end(failure);
      if (this.waiting.length === 0 || this.isRunning) return;
      const ends = this.waiting.splice(0);
      this.begin((outcome) => ends.forEach((each) => each(outcome)));
    });
  }

  /** Starts a checkpoint now, or when the running one has ended. It contains every write made before this call. */
  whenIdle(end: CheckpointEnd = () => undefined): void {
    if (this.isRunning) this.waiting.push(end);
    else this.begin(end);
  }

  /** A name that sorts after all existing ones, even if the clock has gone back. */
  private nextName(wallMs: number): string {
    const existing = this.options.storage.checkpoints();
    const time = new Date(wallMs).toISOString().replace(/[-:]|\.[0-9]+/g, "");
    const last = existing.at(-1);
    if (last === undefined || `${time}-` > last) {
      return `${time}-0001`;
    }
    const [lastTime = time, number = "0"] = last.split("-");
    return `${lastTime}-${String(Number(number) + 1).padStart(4, "0")}`;
  }
}

const NAME = /^([0-9]{4})([0-9]{2})([0-9]{2})T([0-9]{2})([0-9]{2})([0-9]{2})Z-[0-9]{4,}$/;

/** The time in a checkpoint's name, in milliseconds since 1970. */
export function timeOfName(name: string | undefined): number | undefined {
  const match = NAME.exec(name ?? "");
  if (match === null) return undefined;
  const [year, month, day, hour, minute, second] = match.slice(1).map(Number);
  return Date.UTC(year!, month! - 1, day, hour, minute, second);
}
