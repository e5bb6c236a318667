// A lane with requests and their answers in both directions. Nothing is ever sent twice.
//
// A request ends in one of four ways:
//
//   an answer arrives                                  → that answer
//   the connection breaks after the request has left   → `unknown`: the request may have run
//   the connection breaks while the request waits      → `notSent`
//   no connection, or a limit is exceeded              → `notSent`
import { BusyMap, RingQueue } from "../../../base/primitives/index";
import type { LaneName } from "../../messages/index";
import { FEW_UNANSWERED } from "./departures";
import type { Departures } from "./departures";
import { Lane } from "./lane";
import type { LaneStatistics } from "./lane";

/** A frame takes waiting events until their contents have this length. */
const FRAME_BYTES = 1024 * 1024;
const NOT_SENT = { kind: "notSent" } as const;

type Done<Answer> = (answer: Answer | typeof NOT_SENT) => void;

class Unanswered<Answer> {
  hasLeft = false;

  constructor(
    readonly end: Done<Answer>,
    readonly bytes: number,
  ) {}
}

export abstract class RequestLane<
  Event extends { readonly kind: string; readonly id?: number },
  Answer,
> extends Lane {
  private readonly queue = new RingQueue<Event>();
  private readonly unanswered = new BusyMap<number, Unanswered<Answer>>();
  protected unansweredBytes = 0;
  private lastId = 0;
  /** The last request that has left; 0 if it is answered. */
  private awaitedId = 0;
  protected abstract readonly unknown: Answer;

  constructor(
    name: LaneName,
    node: number,
    statistics: LaneStatistics,
    private readonly departures: Departures,
  ) {
    super(name, node, statistics);
    departures.lanes.push(() => this.stream?.pump());
  }

  /** The event leaves the queue. Returns its length. */
  protected abstract taken(event: Event): number;
  protected abstract encode(events: readonly Event[], bytes: number): Buffer;

  get queueLength(): number {
    return this.queue.length;
  }

  next(): Buffer | undefined {
    if (this.departures.isGathering) return undefined;
    const events: Event[] = [];
    let bytes = 0;
    while (bytes < FRAME_BYTES) {
      const event = this.queue.shift();
      if (event === undefined) break;
      events.push(event);
      bytes += this.taken(event);
      const request = event.kind === "request" ? this.unanswered.get(event.id!) : undefined;
      if (request === undefined) continue;
      request.hasLeft = true;
      this.awaitedId = event.id!;
    }
    this.statistics.sent += events.length;
    return events.length === 0 ? undefined : this.encode(events, bytes);
  }

  protected refuse(done: Done<Answer>): void {
    this.statistics.dropped++;
    this.departures.timers.afterTurn(() => done(NOT_SENT));
  }

  /** Returns the id for a request. `bytes` is the memory that it needs, if the lane counts that. */
  protected expect(done: Done<Answer>, bytes = 0): number {
    this.unanswered.set(++this.lastId, new Unanswered(done, bytes));
    this.unansweredBytes += bytes;
    return this.lastId;
  }

  protected push(event: Event, isAwaited = true): void {
    this.queue.push(event);
    if (!isAwaited) return this.departures.later();
    const mayWait = event.kind === "request" && this.awaitedId !== 0 && this.unanswered.size > FEW_UNANSWERED;
    if (mayWait) this.departures.gather();
    else this.departures.soon();
  }

  /** All events of a frame were received. */
  protected frameEnded(): void {
    if (this.departures.isGathering && this.awaitedId === 0 && this.queue.length > 0) this.departures.now();
  }

  /** After an early answer, the request still waits for its last one. */
  protected answered(id: number, answer: Answer, isEarly = false): void {
    const request = this.unanswered.get(id);
    if (id === this.awaitedId) this.awaitedId = 0;
    if (request === undefined || isEarly) return request?.end(answer);
    this.unanswered.delete(id);
    this.unansweredBytes -= request.bytes;
    request.end(answer);
  }

  protected lost(): void {
    this.awaitedId = 0;
    this.statistics.dropped += this.queue.length;
    while (this.queue.shift() !== undefined);
    this.unansweredBytes = 0;
    for (const request of this.unanswered.values())
      this.departures.timers.afterTurn(() => request.end(request.hasLeft ? this.unknown : NOT_SENT));
    this.unanswered.clear();
  }
}
