// A service is a kind of call between nodes. Its calls travel as forwarded requests without a ticket, so the simulators carry them, too.
import type { ClientName, ForwardAnswer } from "../forwarding";
import type { Codec } from "../operations/operation";
import type { PeerLinks } from "./peer-links";

/** `notRun` is certain. After `unknown`, the call may have run. */
export type Reached<Out> = { readonly output: Out } | "notRun" | "unknown";

export interface PeerService<In, Out> {
  /** Stands in place of an operation's name. */
  readonly name: string;
  /** A new service takes `jsonCodec`. Others keep the bytes that earlier releases expect. */
  readonly codec: Codec<In, Out>;
}

/** A service whose calls have messages of their own in peer.proto. */
export interface FramedService<In, Out> {
  send(links: PeerLinks, node: number, input: In, done: (reached: Reached<Out>) => void): void;
}

export function reachedBy<Out>(answer: ForwardAnswer, decode: (reply: Buffer) => Out): Reached<Out> {
  if (answer.kind === "answered" && answer.replies > 0) return { output: decode(answer.reply) };
  return answer.kind === "unknown" ? "unknown" : "notRun";
}

/** Calls `answer` once, possibly at once. Without an output, the call has not run. */
export type CallHandler<In, Out> = (
  input: In,
  answer: (output: Out | undefined) => void,
  caller: ClientName,
) => void;
