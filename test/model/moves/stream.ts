// A model of one attempt of a move (README.md): the copy, the changes and the fence. The slot has two rows, and a page has one.
// Clients put and delete rows, one transaction prepares, and reads close times.
//
// The network is not part of the state. Instead, every chunk that any driver could have built may arrive at any time: for any position,
// and from a view at any index. This covers chunks that are late, repeated or in flight together, and drivers on deposed leaders.
import type { Model, Step } from "../explore";

export const STREAM_RULES = {
  /** Only committed entries are sent. */
  committedOnly: true,
  /** The target accepts a chunk only at the position for which it was built. */
  positionCheck: true,
  /** A page follows the changes up to the index of its view. */
  changesBeforePage: true,
  /** A driver sends nothing from a view that is older than the position. */
  viewIsCurrent: true,
  /** The target reports only a committed position. */
  positionAwaitsCommit: true,
  /** The freeze begins only when no transaction is prepared. */
  freezeAwaitsLocks: true,
  /** Writes wait during the freeze. */
  freezeStopsWrites: true,
  /** So do prepares. */
  freezeStopsPrepares: true,
  /** The final position includes the entries that are evaluated but not committed. */
  finalIncludesUncommitted: true,
  /** Release is evaluated in the term of the freeze. */
  sameTerm: true,
  /** A thaw makes the final position void. */
  thawEndsFence: true,
  /** The timer does not thaw once Release is evaluated. */
  noThawAfterRelease: true,
  /** Own raises the target's clock to that of Release, not only to that of the last chunk. */
  clockOfRelease: true,
};
export type StreamRules = typeof STREAM_RULES;

type Key = 0 | 1;
const KEYS: readonly Key[] = [0, 1];
/** The key that the transaction writes. */
const LOCKED_KEY = 0;

/** An entry of the source's log. Its index, from 1 on, is also its time. "close" closes that time for a read. */
type Entry = readonly ["put" | "delete", Key] | readonly ["prepare" | "finish" | "close" | "release"];

/** By key: the index of the entry that has written the row. */
type Rows = readonly (number | null)[];
const FIRST_ROWS: Rows = [0, 0];

interface Position {
  readonly index: number;
  /** The number of keys that are copied. */
  readonly cursor: number;
}

interface Target extends Position {
  readonly rows: Rows;
}

export interface StreamState {
  readonly log: readonly Entry[];
  readonly committed: number;
  /** In the memory of the source's leader. */
  readonly isFrozen: boolean;
  /** In the memory of the driver: the index that the target must reach. */
  readonly final: number | null;
  readonly target: Target;
  /** The target after a chunk that it has not committed yet. */
  readonly evaluated: Target | null;
  /** The clock with which the target begins to serve. Null before Own. */
  readonly ownedAt: number | null;
}

type Steps = Step<StreamState>[];

/** `requests` limits the writes, prepares and closed times in the log. Changes of leaders and thaws have no limit. */
export function streamModel(requests: number, rules: StreamRules): Model<StreamState> {
  return {
    initial: {
      log: [],
      committed: 0,
      isFrozen: false,
      final: null,
      target: { index: 0, cursor: 0, rows: [null, null] },
      evaluated: null,
      ownedAt: null,
    },
    steps: (state) => [
      ...clientSteps(state, requests, rules),
      ...logSteps(state, rules),
      ...fenceSteps(state, rules),
      ...targetSteps(state, rules),
    ],
    wrong: ({ log, committed, target, ownedAt }) => {
      if (ownedAt === null) return undefined;
      const entries = log.slice(0, committed);
      const rows = changed(FIRST_ROWS, log, 0, committed, KEYS.length);
      if (KEYS.some((key) => rows[key] === null && target.rows[key] !== null)) return "a deleted key is back";
      if (KEYS.some((key) => rows[key] !== target.rows[key])) return "an acknowledged write is lost";
      if (isLocked(entries)) return "a prepared transaction is lost";
      if (ownedAt < indexOf(entries, "close")) return "the target can write at a closed time";
      return undefined;
    },
    ended: ({ ownedAt }) => ownedAt !== null,
  };
}

/** The index of the last entry of this kind, or 0. */
function indexOf(log: readonly Entry[], kind: Entry[0]): number {
  return log.findLastIndex((entry) => entry[0] === kind) + 1;
}

function isLocked(log: readonly Entry[]): boolean {
  return indexOf(log, "prepare") > indexOf(log, "finish");
}

/** Applies the entries after `from`, up to `to`, to the rows before the cursor. */
function changed(rows: Rows, log: readonly Entry[], from: number, to: number, cursor: number): Rows {
  const result = [...rows];
  for (let index = from + 1; index <= to; index++) {
    const [kind, named] = log[index - 1]!;
    const key = kind === "finish" ? LOCKED_KEY : named;
    if (key !== undefined && key < cursor) result[key] = kind === "delete" ? null : index;
  }
  return result;
}

function clientSteps(state: StreamState, requests: number, rules: StreamRules): Steps {
  const { log, isFrozen } = state;
  const steps: Steps = [];
  const evaluate = (entry: Entry, helps: boolean): void => {
    steps.push({
      name: `the source evaluates ${entry.join(" ")}`,
      next: { ...state, log: [...log, entry] },
      helps,
    });
  };
  if (isLocked(log)) evaluate(["finish"], true);

  const release = indexOf(log, "release");
  const hasReleased = release > 0 && (rules.noThawAfterRelease || release <= state.committed);
  if (hasReleased || log.filter(([kind]) => kind !== "finish" && kind !== "release").length >= requests)
    return steps;
  if (release === 0) evaluate(["close"], false);
  if (indexOf(log, "prepare") === 0 && !(isFrozen && rules.freezeStopsPrepares)) evaluate(["prepare"], false);
  if (isFrozen && rules.freezeStopsWrites) return steps;
  for (const key of KEYS) {
    if (key === LOCKED_KEY && isLocked(log)) continue;
    evaluate(["put", key], false);
    evaluate(["delete", key], false);
  }
  return steps;
}

function logSteps(state: StreamState, rules: StreamRules): Steps {
  const { log, committed } = state;
  const steps: Steps = [];
  if (committed < log.length)
    steps.push({ name: "the source commits", next: { ...state, committed: committed + 1 } });
  // A new leader commits the entries that it has before it serves.
  for (let kept = committed; kept <= log.length; kept++) {
    const final = rules.sameTerm ? null : state.final;
    steps.push({
      name: `the source gets a new leader with ${kept} entries`,
      next: { ...state, log: log.slice(0, kept), committed: kept, isFrozen: false, final },
      helps: false,
    });
  }
  return steps;
}

function fenceSteps(state: StreamState, rules: StreamRules): Steps {
  const { log, committed, isFrozen, final, target } = state;
  const steps: Steps = [];
  const release = indexOf(log, "release");
  if (isFrozen && (release === 0 || !rules.noThawAfterRelease)) {
    const next = { ...state, isFrozen: false, final: rules.thawEndsFence ? null : final };
    steps.push({ name: "the source thaws", next, helps: false });
  }
  if (release > 0) return steps;

  if (!isFrozen && !(isLocked(log) && rules.freezeAwaitsLocks)) {
    const index = rules.finalIncludesUncommitted ? log.length : committed;
    steps.push({ name: "the source freezes", next: { ...state, isFrozen: true, final: index } });
  }
  // Positions only advance, so a late report says less than this one.
  const reported = rules.positionAwaitsCommit ? target : (state.evaluated ?? target);
  if (final !== null && reported.cursor === KEYS.length && reported.index >= final)
    steps.push({ name: "the source releases", next: { ...state, log: [...log, ["release"]], final: null } });
  return steps;
}

function targetSteps(state: StreamState, rules: StreamRules): Steps {
  const { log, committed, target, evaluated } = state;
  if (state.ownedAt !== null) return [];
  if (evaluated !== null) {
    return [
      { name: "the target commits", next: { ...state, target: evaluated, evaluated: null } },
      {
        name: "the target gets a new leader and loses the chunk",
        next: { ...state, evaluated: null },
        helps: false,
      },
    ];
  }

  const steps: Steps = [];
  const release = indexOf(log, "release");
  if (release > 0 && release <= committed) {
    const ownedAt = rules.clockOfRelease ? release : target.index;
    steps.push({ name: "the target takes the slot", next: { ...state, ownedAt } });
  }
  // The stream ends before Release.
  const lastView = Math.min(
    rules.committedOnly ? committed : log.length,
    release > 0 ? release - 1 : log.length,
  );
  for (const from of rules.positionCheck ? [target] : positionsUpTo(lastView)) {
    for (let view = rules.viewIsCurrent ? from.index : 0; view <= lastView; view++) {
      const store = (content: string, cursor: number, rows: Rows): void => {
        steps.push({
          name: `the target stores ${content} as of index ${view}`,
          next: { ...state, evaluated: { index: Math.max(view, from.index), cursor, rows } },
          // The current driver has the latest view.
          helps: view === lastView,
        });
      };
      const caughtUp = changed(target.rows, log, from.index, view, from.cursor);
      if (view > from.index) store("changes", from.cursor, caughtUp);
      if (from.cursor === KEYS.length) continue;
      const row = changed(FIRST_ROWS, log, 0, view, KEYS.length)[from.cursor] ?? null;
      const before = rules.changesBeforePage ? caughtUp : target.rows;
      // A page has no tombstones.
      store(`page ${from.cursor}`, from.cursor + 1, row === null ? before : before.with(from.cursor, row));
    }
  }
  return steps;
}

function positionsUpTo(lastIndex: number): Position[] {
  const positions: Position[] = [];
  for (let index = 0; index <= lastIndex; index++)
    for (let cursor = 0; cursor <= KEYS.length; cursor++) positions.push({ index, cursor });
  return positions;
}
