// A stream is a series of calls for which the called node keeps some state. The reader pulls each part, so it sets the pace.
//
// The reader chooses the stream's number, so it can close one whose opening it has not heard of. The stream fails with the first call that
// gets no answer, and its state expires when the reader is silent.
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import { BasaltError, bytesOf } from "../../../base/primitives/index";
import { packStrings, unpackStrings } from "../../../storage/engine/index";
import type { ClientName } from "../forwarding";
import type { CallLimits, PeerCalls } from "./peer-calls";
import type { PeerService, Reached } from "./service";

export interface StreamPart<Head> {
  readonly head: Head;
  readonly strings: readonly ByteString[];
}

/** The answer null means that the node has not got the stream, or cannot open it. */
export type StreamService<In, Out> = PeerService<StreamPart<In>, StreamPart<Out | null>>;

const FORMAT = "\x01";

/** format u8 ‖ packed strings, of which the first is the head as JSON */
export function encodePart({ head, strings }: StreamPart<unknown>): Buffer {
  const json = Buffer.from(JSON.stringify(head)).toString("latin1");
  return bytesOf(FORMAT + packStrings([json, ...strings]));
}

/** Throws BasaltError CORRUPT_MESSAGE. */
export function decodePart<Head>(bytes: Buffer): StreamPart<Head> {
  const text = bytes.toString("latin1");
  const [json, ...strings] = text.startsWith(FORMAT) ? unpackStrings(text.slice(FORMAT.length)) : [];
  if (json === undefined)
    throw new BasaltError("CORRUPT_MESSAGE", "A part of a stream has an unknown format.");
  return { head: JSON.parse(bytesOf(json).toString()) as Head, strings };
}

export function streamService<In, Out>(name: string): StreamService<In, Out> {
  return {
    name,
    codec: {
      encodeInput: encodePart,
      decodeInput: decodePart,
      encodeOutput: encodePart,
      decodeOutput: decodePart,
    },
  };
}

/** The reader's end. */
export class PeerStream<In, Out> {
  readonly number: number;
  hasFailed = false;
  /** Each ends a call without its answer. */
  private readonly unanswered = new Set<() => void>();

  constructor(
    private readonly calls: PeerCalls,
    private readonly service: StreamService<In, Out>,
    readonly node: number,
  ) {
    this.number = ++calls.lastStream;
  }

  /** `done` is called once, on a later turn or within `cancel`. Without a part, the stream has failed. */
  pull(input: StreamPart<In>, limits: CallLimits, done: (part: StreamPart<Out> | undefined) => void): void {
    const end = (reached: Reached<StreamPart<Out | null>> = "unknown"): void => {
      if (!this.unanswered.delete(end)) return;
      const { head = null, strings = [] } = typeof reached === "string" ? {} : reached.output;
      if (head !== null) return done({ head, strings });
      this.cancel();
      done(undefined);
    };
    this.unanswered.add(end);
    if (this.hasFailed) this.calls.scheduler.after(0, () => end());
    else this.calls.send(this.node, { ...limits, service: this.service, input }, end);
  }

  /** Sends a last part, also after a failure. It needs no answer. */
  close(head: In): void {
    this.calls.send(this.node, { service: this.service, input: { head, strings: [] } }, () => undefined);
  }

  cancel(): void {
    this.hasFailed = true;
    for (const end of [...this.unanswered]) end();
  }
}

/** The states of the streams that a node serves. */
export class OpenStreams<State> {
  private readonly open = new Map<string, { readonly state: State; readonly cancelExpiry: () => void }>();

  constructor(
    private readonly scheduler: Scheduler,
    private readonly expiryMs: number,
    private readonly closed: (state: State) => void,
  ) {}

  get size(): number {
    return this.open.size;
  }

  nameOf(reader: ClientName, number: number): string {
    return `${reader.node} ${reader.process} ${number}`;
  }

  get(name: string): State | undefined {
    return this.open.get(name)?.state;
  }

  /** Opens a stream, or postpones its expiry. */
  keep(name: string, state: State): void {
    this.open.get(name)?.cancelExpiry();
    this.open.set(name, { state, cancelExpiry: this.scheduler.after(this.expiryMs, () => this.close(name)) });
  }

  close(name: string): void {
    const stream = this.open.get(name);
    if (stream === undefined) return;
    this.open.delete(name);
    stream.cancelExpiry();
    this.closed(stream.state);
  }

  closeAll(): void {
    for (const name of [...this.open.keys()]) this.close(name);
  }
}
