// A relay joins two nodes that cannot reach each other. One of them connects to a third node, names the other, and then uses the
// connection as a trunk. The third node connects to the other one, and copies all bytes in both directions. README.md has the format.
import { getU32, putU32 } from "../../../base/primitives/index";
import type { Hello } from "../../messages/index";
import { helloIn, shortHelloTo, whyStranger } from "./handshake";
import type { Identity, ShortIdentity } from "./handshake";
import type { Wire, Wires } from "../transport/wires";

/** The last byte is the format. HTTP/2 and trunks begin with other letters. */
export const RELAY_PREFACE = Buffer.from("RELAY\0\0\x01", "latin1");
const HEAD_BYTES = RELAY_PREFACE.length + 4;
const MAX_REQUEST_BYTES = 64 * 1024;
/** Both ends of a trunk send signs of life far more often. */
const IDLE_MS = 10_000;
const NO_BYTES = Buffer.alloc(0);

/** The first bytes of a connection that is to be relayed to the node `to`. */
export function relayRequest(to: number, caller: ShortIdentity): Buffer {
  const hello = shortHelloTo(to, caller);
  const request = Buffer.concat([RELAY_PREFACE, Buffer.alloc(4), hello]);
  putU32(request, RELAY_PREFACE.length, hello.length);
  return request;
}

export interface RelaysOptions {
  readonly identity: Pick<Identity, "clusterId" | "secret" | "previousSecret">;
  readonly wires: Wires;
  /** undefined unless this node is connected to that one. So a relay leads only to members, and only from members. */
  readonly addressOf: (node: number) => string | undefined;
}

/** The connections that this node relays. */
export class Relays {
  /** The function that ends each of them. */
  private readonly open = new Set<() => void>();

  constructor(private readonly options: RelaysOptions) {}

  /** Reads the request, and relays the rest. A refusal only ends the connection. `admit`: the caller has shown the secret. */
  accept(caller: Wire, admit: () => void): void {
    let received: Buffer | undefined = NO_BYTES;
    caller.on("data", (chunk) => {
      if (received === undefined) return;
      const bytes = Buffer.concat([received, chunk]);
      received = bytes;
      if (bytes.length < HEAD_BYTES) return;
      const end = HEAD_BYTES + getU32(bytes, RELAY_PREFACE.length);
      const isRequest =
        RELAY_PREFACE.equals(bytes.subarray(0, RELAY_PREFACE.length)) && end <= MAX_REQUEST_BYTES;
      if (isRequest && bytes.length < end) return;
      received = undefined;
      const address = isRequest ? this.targetOf(helloIn(bytes.subarray(HEAD_BYTES, end))) : undefined;
      if (address === undefined) return void caller.destroy();
      admit();
      this.join(caller, this.options.wires.connect(address), bytes.subarray(end));
    });
    for (const event of ["end", "close"] as const) caller.on(event, () => received && caller.destroy());
  }

  close(): void {
    for (const end of this.open) end();
  }

  private targetOf(hello: Hello | undefined): string | undefined {
    const { identity, addressOf } = this.options;
    if (hello === undefined || whyStranger(hello, identity) !== undefined) return undefined;
    return hello.clusterId === identity.clusterId() && addressOf(hello.from) !== undefined
      ? addressOf(hello.to)
      : undefined;
  }

  private join(caller: Wire, target: Wire, first: Buffer): void {
    let isIdle = false;
    let cancelWatch: () => void;
    const end = (): void => {
      cancelWatch();
      this.open.delete(end);
      caller.destroy();
      target.destroy();
    };
    const watch = (): void => {
      if (isIdle) return end();
      isIdle = true;
      cancelWatch = this.options.wires.after(IDLE_MS, watch);
    };
    // One chunk is under way in each direction, so a slow receiver slows the sender and costs this node no memory.
    const pass = (from: Wire, to: Wire, chunk: Buffer): void => {
      isIdle = false;
      from.pause();
      to.write(chunk, () => from.resume());
    };
    for (const [from, to] of [
      [caller, target],
      [target, caller],
    ] as const) {
      from.setNoDelay(true);
      from.on("data", (chunk) => pass(from, to, chunk));
      from.on("error", end);
      for (const event of ["end", "close"] as const) from.on(event, end);
    }
    this.open.add(end);
    watch();
    if (first.length > 0) pass(caller, target, first);
  }
}
