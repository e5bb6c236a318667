// Proves that a way between two nodes carries large packets in both directions. With a wrong MTU, it carries only small ones.
//
//   caller ── a hello without a lane ──▶ other node     Both now know who is there, and that small packets pass.
//          ◀── an empty frame ──
//          ── padding ──▶
//          ◀── padding ──
//          ── the hello of a lane, or the end ──▶
import { encodePadding } from "../../messages/index";
import type { Exchange } from "./exchange";
import { NO_ANSWER, shortHelloTo } from "./handshake";
import type { ShortIdentity } from "./handshake";
import { PADDING } from "../lanes/lane-stream";

/** Nodes recognize this reason for the end of a call by its text. */
export const LARGE_PACKETS_LOST = "Small packets arrive, but large ones do not. Check the MTU.";
/** A link of 50 kbit/s carries the padding in less time. */
const SILENCE_MS = 2000;

export function sendProbe(exchange: Exchange, to: number, identity: ShortIdentity, passed: () => void): void {
  exchange.expect(NO_ANSWER, () => {
    exchange.expectBytes(SILENCE_MS, LARGE_PACKETS_LOST, passed);
    exchange.call.write(PADDING);
  });
  exchange.call.write(Buffer.concat([shortHelloTo(to, identity), encodePadding(Buffer.alloc(0))]));
}

/** Call this after the first message. `passed` gets the message that follows the probe. */
export function answerProbe(exchange: Exchange, passed: (message: Buffer) => void): void {
  exchange.expectBytes(SILENCE_MS, LARGE_PACKETS_LOST, () => {
    exchange.expectBytes(SILENCE_MS, LARGE_PACKETS_LOST, passed);
    exchange.call.write(PADDING);
  });
  exchange.call.write(Buffer.alloc(0));
}
