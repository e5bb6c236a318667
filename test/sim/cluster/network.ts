// The network between nodes. Every batch takes its own time, so batches overtake one another. Some are lost, and some
// arrive twice. A cut, in one direction or in both, loses every batch that meets it.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { Message } from "../../../src/raft/core/index";
import type { PeerBatch } from "../../../src/raft/host/index";
import type { Agenda } from "./agenda";

const RESEND_MS = 200;

/** The quality of the network, for a whole run or for a while. */
export interface Weather {
  readonly minMs: number;
  readonly spreadMs: number;
  /** The chances that a batch is late by up to `lateMs`, is lost, or arrives twice. */
  readonly late: number;
  readonly lateMs: number;
  readonly loss: number;
  readonly duplicate: number;
}

export const FAIR_WEATHER: Weather = { minMs: 0.1, spreadMs: 0.2, late: 0, lateMs: 0, loss: 0, duplicate: 0 };

/** The usual quality of a run's network. */
export function randomWeather(random: SeededRandom): Weather {
  return {
    minMs: random.pick([0.1, 0.5, 3]),
    spreadMs: random.pick([0.2, 2, 8]),
    late: random.pick([0, 0.01, 0.05]),
    lateMs: random.pick([30, 400]),
    loss: random.pick([0, 0, 0.005, 0.02]),
    duplicate: random.pick([0, 0.005, 0.03]),
  };
}

/** The fate of a batch. */
export interface Passage {
  readonly batch: PeerBatch;
  readonly sentMs: number;
  /** Undefined if the batch was lost. */
  readonly arrivesMs: number | undefined;
}

export class Network {
  /** The directions that are cut, by `directionOf`. */
  private readonly cuts = new Set<number>();
  /** The directions that lose large packets, with the longest that passes. Only simulated TCP has packets. */
  private readonly packetLimits = new Map<number, number>();
  private readonly lagsMs = new Map<number, number>();
  /** The open ends of all simulated TCP connections. */
  readonly wires = new Set<{ readonly own: { readonly nodeId: number }; reset(): void }>();
  weather: Weather;
  isFlaky = false;
  /** TCP loses no chunk silently. Here each loss costs two seconds, and chunks are tiny, so no deadline could be met. */
  sparesSnapshots = false;
  /** How long 1,000 bytes of simulated TCP take on a slow link. */
  msPerKilobyte = 0;
  /** When each node last sent an urgent batch. */
  private readonly urgentMs = new Map<number, number>();

  constructor(
    private readonly agenda: Agenda,
    private readonly random: SeededRandom,
    readonly usualWeather: Weather,
    private readonly passages?: Passage[],
  ) {
    this.weather = usualWeather;
  }

  cut(from: number, to: number): void {
    this.cuts.add(directionOf(from, to));
  }

  heal(from: number, to: number): void {
    this.cuts.delete(directionOf(from, to));
  }

  healAll(): void {
    this.cuts.clear();
    this.packetLimits.clear();
  }

  /** A wrong MTU. `Infinity` corrects it. */
  limitPackets(from: number, to: number, maxBytes: number): void {
    this.packetLimits.set(directionOf(from, to), maxBytes);
  }

  delay(from: number, to: number, ms: number): void {
    this.lagsMs.set(directionOf(from, to), ms);
  }

  maxPacketBytes(from: number, to: number): number {
    return this.packetLimits.get(directionOf(from, to)) ?? Infinity;
  }

  isCut(from: number, to: number): boolean {
    return this.cuts.has(directionOf(from, to));
  }

  /** Whether the node has sent an urgent batch (heartbeats, votes) within the last `withinMs`. */
  hasJustAsked(node: number, withinMs: number): boolean {
    return this.agenda.nowMs - (this.urgentMs.get(node) ?? Number.NEGATIVE_INFINITY) <= withinMs;
  }

  /** How long bytes of a stream take. Lost bytes are sent again until they arrive. */
  streamDelayMs(from = 0, to = 0): number {
    return this.delayMs(from, to) + (this.random.chance(this.weather.loss) ? RESEND_MS : 0);
  }

  private delayMs(from: number, to: number): number {
    const { random, weather } = this;
    const lateMs = random.chance(weather.late) ? random.fraction() * weather.lateMs : 0;
    return (
      weather.minMs +
      random.fraction() * weather.spreadMs +
      lateMs +
      (this.lagsMs.get(directionOf(from, to)) ?? 0)
    );
  }

  /**
   * Carries something other than a batch. If a cut loses it, `lost` is called. It arrives at `earliestMs` or later. Returns the
   * time of its arrival, so that the sender can keep an order.
   */
  carry(from: number, to: number, arrive: () => void, lost?: () => void, earliestMs = 0): number {
    const { agenda } = this;
    const delayMs = Math.max(this.streamDelayMs(from, to), earliestMs - agenda.nowMs);
    if (this.isCut(from, to)) {
      lost?.();
      return earliestMs;
    }
    agenda.after(delayMs, () => {
      if (this.isCut(from, to)) lost?.();
      else arrive();
    });
    return agenda.nowMs + delayMs;
  }

  /** Sends a batch. Returns true if the sender learns at once that it is lost, as from a refused connection. */
  send(batch: PeerBatch, arrive: (batch: PeerBatch) => void): boolean {
    const { random, weather } = this;
    if (batch.lane === "urgent") this.urgentMs.set(batch.from, this.agenda.nowMs);
    const copies = random.chance(weather.duplicate) ? [copyOf(batch), batch] : [batch];
    const loss = this.sparesSnapshots && batch.snapshot !== undefined ? 0 : weather.loss;
    for (const copy of copies) {
      if (this.isCut(batch.from, batch.to) || random.chance(loss)) {
        this.passages?.push({ batch: copy, sentMs: this.agenda.nowMs, arrivesMs: undefined });
        continue;
      }
      const delayMs = this.delayMs(batch.from, batch.to);
      this.passages?.push({ batch: copy, sentMs: this.agenda.nowMs, arrivesMs: this.agenda.nowMs + delayMs });
      this.agenda.after(delayMs, () => {
        if (!this.isCut(copy.from, copy.to)) arrive(copy);
      });
    }
    return this.isCut(batch.from, batch.to) && random.chance(0.1);
  }
}

function directionOf(from: number, to: number): number {
  return (from << 16) | to;
}

/** Each receiver owns its messages. The objects inside them never change, so copies may share them. */
function copyOf(batch: PeerBatch): PeerBatch {
  const messages = batch.messages.map(({ group, message }) => ({
    group,
    message: Object.assign(new Message(message.type, message.to), message),
  }));
  return { ...batch, messages };
}
