// Limits clients that must log in and have not done so. The parser limits the size of their commands.
import { WaitingRoom } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import type { ClientSocket } from "../sockets/socket-layer";

/** A connection, as these limits see it. */
export interface Stranger {
  readonly mustAuthenticate: boolean;
  readonly isClosed: boolean;
  readonly peer: Pick<ClientSocket, "remoteAddress" | "bufferedBytes">;
  readonly parser: { readonly pendingBytes: number };
  readonly replies: { readonly pendingBytes: number };
  cutOff(): void;
}

const LOGIN_MS = 60_000;
/** Unread replies of one stranger. All of them are errors. */
const MAX_OUTPUT_BYTES = 64 * 1024;
/** The replies of this turn have not left yet, so a few bytes say nothing about the client. */
const TURN_OUTPUT_BYTES = 1024;
/** A login may arrive in parts. So many bytes of it do not count. */
const LOGIN_BYTES = 1024;
/** Strangers that hold memory: a longer part of a command, or unread replies. A login needs neither. */
const MAX_HOLDING = 128;

export class Strangers {
  private readonly all = new WaitingRoom<Stranger>((client) => this.drop(client));
  private readonly holding = new WaitingRoom<Stranger>((client) => this.drop(client));
  private readonly connectedMs = new Map<Stranger, number>();

  constructor(private readonly clock: Clock) {}

  connected(client: Stranger): void {
    if (!client.mustAuthenticate) return;
    this.all.enter(client, hostOf(client), Infinity);
    this.connectedMs.set(client, this.clock.monotonicMs());
  }

  /** Call it after the input of a client that had not logged in was handled. */
  heard(client: Stranger): void {
    if (!client.mustAuthenticate || client.isClosed) return this.forget(client);
    const outputBytes = client.replies.pendingBytes + client.peer.bufferedBytes;
    if (outputBytes > MAX_OUTPUT_BYTES) this.drop(client);
    else if (outputBytes <= TURN_OUTPUT_BYTES && client.parser.pendingBytes <= LOGIN_BYTES)
      this.holding.leave(client);
    else this.holding.enter(client, hostOf(client), MAX_HOLDING);
  }

  /** Frees the place of a stranger for a new client. Returns false if there is none. */
  makeRoom(): boolean {
    const { size } = this.all;
    this.all.shrinkTo(size - 1);
    return size > 0;
  }

  /** Disconnects strangers whose time is over. Call it regularly. */
  expire(): void {
    const nowMs = this.clock.monotonicMs();
    for (const [client, sinceMs] of this.connectedMs) {
      if (!client.mustAuthenticate || nowMs - sinceMs > LOGIN_MS) this.drop(client);
    }
  }

  forget(client: Stranger): void {
    this.all.leave(client);
    this.holding.leave(client);
    this.connectedMs.delete(client);
  }

  private drop(client: Stranger): void {
    this.forget(client);
    // The password may have been removed since the client has connected.
    if (client.mustAuthenticate) client.cutOff();
  }
}

function hostOf({ peer: { remoteAddress } }: Stranger): string {
  return remoteAddress.slice(0, remoteAddress.lastIndexOf(":"));
}
