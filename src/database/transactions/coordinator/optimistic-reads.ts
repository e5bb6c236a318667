// Reads the headers of keys in several groups in one round, without a transaction. MGET and EXISTS try this first.
//
// Every answer of a leader carries a *mark*: its last committed batch. The next read asks for keys that have not changed since that mark.
// The mark is older than the read. So if all leaders agree, all values were current at the moment when the read began:
//
//   group 1     mark ├────────── a is unchanged ──────────┤ read a
//   group 2            mark ├─── b is unchanged ───┤ read b
//                                   ▲ the read begins
//
// No clock is needed for this. A locked key is read only when its transaction has ended. If a key has changed, the answer brings a newer
// mark for a second round. If that fails too, a transaction runs the command.
import { slotOfString, timeInEra } from "../../../base/primitives/index";
import { decodeValueHeader } from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import type { Placement, Site } from "../../kv/index";
import type { CommitMark, TransactionKey, TransactionTransport } from "../protocol";

/** More keys need a transaction, which limits the memory of its reads. */
export const MAX_OPTIMISTIC_KEYS = 256;
const ROUNDS = 2;
const NO_MARK: CommitMark = { term: 0, sequence: 0 };

/** Receives the headers in the order of the keys, or undefined if a transaction must read them. */
type Done = (headers: readonly (ValueHeader | null)[] | undefined) => void;

export class OptimisticReads {
  private readonly marks = new Map<number, CommitMark>();

  constructor(
    private readonly placement: Placement,
    private readonly transport: TransactionTransport,
  ) {}

  /** There is at least one key. `done` is called on a later turn. */
  read(keys: readonly TransactionKey[], done: Done, round = 1): void {
    const positions = positionsBySite(this.placement, keys);
    const headers = keys.map((): ValueHeader | null => null);
    let unanswered = positions.size;
    let latestMs = 0;
    let hasChanged = false;
    let hasFailed = false;
    const answered = (): void => {
      if (hasChanged && !hasFailed && round < ROUNDS) return this.read(keys, done, round + 1);
      // Expiry is judged by the latest clock of all groups. Only a transaction can log that time.
      const hasExpired = headers.some(
        (header) => header !== null && header.expiryMs !== 0 && header.expiryMs <= latestMs,
      );
      done(hasChanged || hasFailed || hasExpired ? undefined : headers);
    };
    for (const [{ group, leader }, its] of positions) {
      const since = this.marks.get(group) ?? NO_MARK;
      const request = { kind: "optimisticRead", keys: its.map((at) => keys[at]!), since } as const;
      this.transport.request(leader, group, request, (outcome) => {
        if (outcome.kind === "headers") {
          this.marks.set(group, outcome.mark);
          latestMs = Math.max(latestMs, timeInEra(outcome.clock.ms));
          hasChanged ||= outcome.headers.length === 0;
          outcome.headers.forEach((row, at) => {
            headers[its[at]!] = row === null ? null : decodeValueHeader(row);
          });
        } else {
          hasFailed = true;
        }
        if (--unanswered === 0) answered();
      });
    }
  }
}

/** The positions of the keys that each group owns. */
function positionsBySite(
  placement: Placement,
  keys: readonly TransactionKey[],
): ReadonlyMap<Site, readonly number[]> {
  const positions = new Map<Site, number[]>();
  keys.forEach(({ userKey }, at) => {
    const site = placement.siteOf(slotOfString(userKey));
    const others = positions.get(site);
    if (others === undefined) positions.set(site, [at]);
    else others.push(at);
  });
  return positions;
}
