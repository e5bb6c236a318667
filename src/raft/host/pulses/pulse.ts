// A pulse stands for the heartbeats of many groups, so that idle groups cost nothing.
//
// Example: node 1 leads groups 4, 5 and 6, and node 2 is a member of each.
//
//   node 1                                                               node 2
//     │── pulse, list 71: "I lead 4 in term 2, 5 in term 3, 6 in term 2" ──▶│ follows in 4 and 5
//     │◀───────────────────── "I follow you in all of them except 6" ───────│
//     │── heartbeat of group 6 ────────────────────────────────────────────▶│
//     │── pulse, list 93: "I lead 4 in term 2, 5 in term 3" ───────────────▶│
//     │◀───────────────────────────── "I follow you in all of them" ────────│
//     │── pulse, list 93 ──────────────────────────────────────────────────▶│ knows this list
//     │◀───────────────────────────── "I follow you in all of them" ────────│
//
// README.md shows why this is as safe as heartbeats.
import type { NodeId, Term } from "../../core/index";

export interface LedGroup {
  readonly group: number;
  readonly term: Term;
}

/** "I lead all groups on this list." */
export interface Pulse {
  /** A random number, so that no other list has it. */
  readonly list: number;
  /** undefined if the receiver has the list already. */
  readonly groups: readonly LedGroup[] | undefined;
}

/** "I follow you in all groups on your list, except these." */
export interface PulseAnswer {
  /** When the pulse was sent, on the clock of its sender. */
  readonly pulseMs: number;
  /** If false, the receiver does not have the list, and the answer says nothing about any group. */
  readonly hasList: boolean;
  readonly exceptions: readonly number[];
}

/** Messages leave at once, so that their send times are exact. */
export interface PulseSender {
  sendNow(to: NodeId, part: { readonly pulse: Pulse } | { readonly pulseAnswer: PulseAnswer }): void;
  /** Asks for a sign of life. */
  probe(to: NodeId): void;
}
