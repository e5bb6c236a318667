// A comparison serves imports and exports. These are the differences between them.
import { MARKER } from "../changes/marker";

export interface Direction {
  /** The names of the two sides, in the middle of a sentence. */
  readonly source: string;
  readonly target: string;
  /** The key in the target's database 0 that exists while a transfer runs. */
  readonly marker: string;
  /** The target's keys may have deferred times (changes/deferred-expiry.ts). */
  readonly defersTimes: boolean;
}

export const IMPORTING: Direction = {
  source: "the source",
  target: "Basalt",
  marker: MARKER,
  defersTimes: true,
};
