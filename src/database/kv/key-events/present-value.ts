// Looks at an awaited key, to find out whether it has data for the clients that wait (key-waits.ts).
import type { ByteString } from "../../../base/primitives/index";
import type { Session } from "../session";
import { notReady } from "../steps";
import type { FoundValue, KeyWaits } from "./key-waits";

/** The part of the evaluator that this needs. */
export interface Lookup {
  readonly available: boolean;
  readonly busy: boolean;
  readonly keyWaits: KeyWaits;
  beginLatest(): Session;
  abandon(): void;
  loadThen(retry: () => void): void;
  whenIdle(resume: () => void): void;
}

const NOTHING: FoundValue = { type: 0, length: 0 };

/** The value of a key at present. Undefined if that is known only later: then its waiters are served. */
export function presentValue(
  evaluator: Lookup,
  physical: number,
  userKey: ByteString,
): FoundValue | undefined {
  // Without leadership, `following` will tell the waiters.
  if (!evaluator.available) return undefined;
  const later = (): void => {
    evaluator.keyWaits.touch(physical, userKey);
    evaluator.keyWaits.serve();
  };
  if (evaluator.busy) {
    evaluator.whenIdle(later);
    return undefined;
  }
  const header = evaluator.beginLatest().header(physical, userKey);
  if (header === notReady) {
    evaluator.loadThen(later);
    return undefined;
  }
  const value = header === null ? NOTHING : { type: header.type, length: header.length };
  evaluator.abandon();
  return value;
}
