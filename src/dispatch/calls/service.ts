// A service is a kind of call between nodes. Its calls travel as forwarded requests without a ticket, so the simulators carry them, too.
import type { ClientName } from "../forwarding";
import type { Codec } from "../operations/operation";

export interface PeerService<In, Out> {
  /** Stands in place of an operation's name. */
  readonly name: string;
  /** A new service takes `jsonCodec`. Others keep the bytes that earlier releases expect. */
  readonly codec: Codec<In, Out>;
}

/** Calls `answer` once, possibly at once. Without an output, the call has not run. */
export type CallHandler<In, Out> = (
  input: In,
  answer: (output: Out | undefined) => void,
  caller: ClientName,
) => void;
