// Gives the host its ticks. On an idle node they stop, and only the pulses go on. README.md, "Idle nodes", says why that is safe.
//
//   ticks, 50 ms apart ── the node is idle ──▶ pulses, 200 ms apart ── it is stirred, or a pulse is missing ──▶ ticks
import { IDLE_PULSE_MS, isIdle, nextPoll } from "../../base/primitives/index";
import type { Clock, Scheduler } from "../../base/primitives/index";
import type { RandomSource } from "../core/index";
import type { NodePulses } from "./pulses/node-pulses";

export const TICK_MS = 50;
/** Without pulses, only the machine's clock needs attention. */
const LONE_IDLE_MS = 1000;

export interface TickerOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: RandomSource;
  readonly pulses: NodePulses;
  readonly tick: () => void;
  /** Hears of the ticks that are left out. */
  readonly skips: (ticks: number) => void;
  /** Whether anything but the pulses needs ticks. */
  readonly needsTicks: () => boolean;
}

export class Ticker {
  private cancel: (() => void) | undefined;
  private isStopped = false;
  /** The next idle pulse is due by then. */
  private dueMs = 0;

  constructor(private readonly options: TickerOptions) {}

  start(): void {
    this.cancel = this.options.scheduler.after(TICK_MS, this.tick);
  }

  stop(): void {
    this.isStopped = true;
    this.cancel?.();
  }

  private readonly tick = (): void => {
    if (this.isStopped) return;
    this.options.tick();
    const nowMs = this.options.clock.monotonicMs();
    if (this.isIdleAt(nowMs)) this.pulseLater(nowMs);
    else this.start();
  };

  private isIdleAt(nowMs: number): boolean {
    const { scheduler, pulses, needsTicks } = this.options;
    if (needsTicks() || !pulses.areSteady(nowMs)) scheduler.polls?.stir();
    return isIdle(scheduler);
  }

  private pulseLater(nowMs: number): void {
    const { scheduler, pulses, skips } = this.options;
    const idleMs = pulses.hasPeers ? IDLE_PULSE_MS : LONE_IDLE_MS;
    pulses.send();
    skips(idleMs / TICK_MS);
    this.dueMs = nowMs + idleMs;
    this.cancel = nextPoll(scheduler, this.pulse, TICK_MS, idleMs);
  }

  private readonly pulse = (): void => {
    if (this.isStopped) return;
    const { clock, scheduler, random, pulses } = this.options;
    const nowMs = clock.monotonicMs();
    // A pause of this process is no silence of the others: their messages may wait in the sockets.
    const awakeMs = Math.min(nowMs, this.dueMs);
    if (this.isIdleAt(awakeMs)) return this.pulseLater(nowMs);
    pulses.send();
    // Followers that tick at the same moments would split their votes.
    const delayMs = 1 + random.below(TICK_MS);
    this.cancel = scheduler.after(delayMs, () => {
      pulses.countMissedTicks(Math.min(awakeMs + delayMs, clock.monotonicMs()), TICK_MS);
      this.tick();
    });
  };
}
