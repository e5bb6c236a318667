// The program of the watchdog's thread. While the JavaScript thread is busy, it calls `Peer.Busy` on the other nodes ten times a second.
//
// It uses Node's `http2` directly, because loading gRPC once more would take 20 MB.
import { connect } from "node:http2";
import type { ClientHttp2Session } from "node:http2";
import { parentPort, workerData } from "node:worker_threads";
import { BEAT_MS, nowMs } from "./watchdog-orders";
import type { SignRoutes, WatchdogSetup } from "./watchdog-orders";

/** The last heartbeat may have left 100 ms before the last beat. So the first sign has 200 ms to arrive before an election can begin. */
const BUSY_AFTER_MS = 100;
const SIGN_EVERY_MS = 90;
/** A gRPC message without fields. */
const EMPTY_MESSAGE = Buffer.alloc(5);

const { lastBeat, maxBusyMs } = workerData as WatchdogSetup;
/** Opened for the first sign, and kept for later ones. */
const sessions = new Map<string, ClientHttp2Session>();
/** A node that is busy itself finds one waiting sign, not fifty. */
const unanswered = new WeakSet<ClientHttp2Session>();
let routes: SignRoutes = { addresses: [], headers: {}, tls: undefined };
let lastSign = 0n;

function sessionTo(address: string): ClientHttp2Session {
  const known = sessions.get(address);
  if (known !== undefined && !known.closed && !known.destroyed) return known;
  const { tls } = routes;
  const session =
    tls === undefined
      ? connect(`http://${address}`)
      : connect(`https://${address}`, { ...tls, checkServerIdentity: () => undefined });
  // The next sign connects again. The lanes to the same address log what is wrong with it.
  session.on("error", () => session.destroy());
  sessions.set(address, session);
  return session;
}

function sendSign(address: string): void {
  const session = sessionTo(address);
  if (unanswered.has(session)) return;
  unanswered.add(session);
  const limit = setTimeout(() => session.destroy(), maxBusyMs);
  const call = session.request(routes.headers);
  call.on("error", () => session.destroy());
  call.on("close", () => {
    clearTimeout(limit);
    unanswered.delete(session);
  });
  call.resume().end(EMPTY_MESSAGE);
}

parentPort?.on("message", (next: SignRoutes) => {
  routes = next;
  for (const [address, session] of sessions) {
    if (routes.addresses.includes(address)) continue;
    session.destroy();
    sessions.delete(address);
  }
});

setInterval(() => {
  const now = nowMs();
  const busyMs = now - Atomics.load(lastBeat, 0);
  if (busyMs < BUSY_AFTER_MS || busyMs > maxBusyMs || now - lastSign < SIGN_EVERY_MS) return;
  lastSign = now;
  for (const address of routes.addresses) sendSign(address);
}, BEAT_MS);
