// The program of the watchdog's thread. While the JavaScript thread is busy, it calls `Peer.Busy` on the other nodes ten times a second.
//
// It uses Node's `http2` directly, because loading gRPC once more would take 20 MB.
import { readFileSync, writeSync } from "node:fs";
import { connect } from "node:http2";
import type { ClientHttp2Session } from "node:http2";
import { parentPort, workerData } from "node:worker_threads";
import { nowMs } from "./watchdog-orders";
import type { SignRoutes } from "./watchdog-orders";

/** Counts from when a beat is due. The last heartbeat may have left 200 ms before that, so the first sign has 200 ms to arrive before an election can begin. */
const BUSY_AFTER_MS = 50;
/** While the JavaScript thread is busy. */
const POLL_MS = 50;
/** Then the thread counts as hung. Lanes end after five to ten seconds without an answer to their pings, so more would not help. */
const MAX_BUSY_MS = 5000;
/** A thread that waits for this long is not busy, but blocked, most likely by a disk. Other nodes should then take over. */
const MAX_BLOCKED_MS = 1000;
const SIGN_EVERY_MS = 90;
/** A gRPC message without fields. */
const EMPTY_MESSAGE = Buffer.alloc(5);

const STANDARD_ERROR = 2;

/** The state follows the thread's name: S or D while it waits, R while it runs or wants to. */
function isMainThreadWaiting(): boolean {
  return /\) [SD] [^)]*$/.test(readFileSync(`/proc/self/task/${process.pid}/stat`, "latin1"));
}

class Signs {
  /** Opened for the first sign, and kept for later ones. */
  private readonly sessions = new Map<string, ClientHttp2Session>();
  /** A node that is busy itself finds one waiting sign, not fifty. */
  private readonly unanswered = new WeakSet<ClientHttp2Session>();
  private routes: SignRoutes = { targets: [], tls: undefined };
  private lastSign = 0n;
  /** Since its last beat, the JavaScript thread has waited for this much longer than it has run. */
  private blockedMs = 0;
  private hasComplained = false;

  /** `nextBeat` is one number in shared memory: the `nowMs()` by which the JavaScript thread will write it again. */
  constructor(private readonly nextBeat: BigInt64Array) {}

  setRoutes(routes: SignRoutes): void {
    this.routes = routes;
    for (const [address, session] of this.sessions) {
      if (routes.targets.some((target) => target.address === address)) continue;
      session.destroy();
      this.sessions.delete(address);
    }
  }

  readonly watch = (): void => {
    const now = nowMs();
    const busyMs = now - Atomics.load(this.nextBeat, 0);
    if (busyMs < BUSY_AFTER_MS) {
      this.blockedMs = 0;
      this.hasComplained = false;
      // A timer may be a millisecond early.
      setTimeout(this.watch, BUSY_AFTER_MS - Number(busyMs) + 1);
    } else {
      this.sendSigns(now, busyMs);
      setTimeout(this.watch, POLL_MS);
    }
  };

  private sendSigns(now: bigint, busyMs: bigint): void {
    this.blockedMs = Math.max(0, this.blockedMs + (isMainThreadWaiting() ? POLL_MS : -POLL_MS));
    if (this.blockedMs > MAX_BLOCKED_MS) return this.complain(busyMs);
    if (busyMs > MAX_BUSY_MS || now - this.lastSign < SIGN_EVERY_MS) return;
    this.lastSign = now;
    for (const { address, headers } of this.routes.targets) this.send(this.sessionTo(address), headers);
  }

  /** The logger belongs to the thread that waits. */
  private complain(busyMs: bigint): void {
    if (this.hasComplained || busyMs < MAX_BUSY_MS) return;
    this.hasComplained = true;
    writeSync(
      STANDARD_ERROR,
      `Basalt's main thread has been blocked for ${busyMs / 1000n} seconds. Check this node's disk.\n`,
    );
  }

  private sessionTo(address: string): ClientHttp2Session {
    const known = this.sessions.get(address);
    if (known !== undefined && !known.closed && !known.destroyed) return known;
    const { tls } = this.routes;
    const session =
      tls === undefined
        ? connect(`http://${address}`)
        : connect(`https://${address}`, { ...tls, checkServerIdentity: () => undefined });
    // The next sign connects again. The lanes to the same address log what is wrong with it.
    session.on("error", () => session.destroy());
    this.sessions.set(address, session);
    return session;
  }

  private send(session: ClientHttp2Session, headers: Readonly<Record<string, string>>): void {
    if (this.unanswered.has(session)) return;
    this.unanswered.add(session);
    const limit = setTimeout(() => session.destroy(), MAX_BUSY_MS);
    const call = session.request(headers);
    call.on("error", () => session.destroy());
    call.on("close", () => {
      clearTimeout(limit);
      this.unanswered.delete(session);
    });
    call.resume().end(EMPTY_MESSAGE);
  }
}

function main(): void {
  const signs = new Signs(workerData as BigInt64Array);
  parentPort?.on("message", (routes: SignRoutes) => signs.setRoutes(routes));
  signs.watch();
}

main();
