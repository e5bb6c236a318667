// Judges the states of a standby by the order that explains the primary's replies.
//
// A standby cuts the logs at a timestamp, and the clocks of the shards differ. So its state need not be a prefix of that very order. It must be
// a *cut*: a set of commands that has, with each of them, all earlier ones that wrote its keys. The smallest cut that fits is found by
// moving forward only.
//
// Example: the order is `MSET a 1 b 1`, `SET c 2`, `SET b 3`. A state with b = 3 needs the MSET, so it must have a = 1. It may lack c.
import { assert, eraOf, timeInEra } from "../../../src/base/primitives/index";
import { commandText } from "../checks/history";
import type { Operation } from "../checks/history";
import type { Placed } from "../checks/linearizability";
import { keysOnly } from "../reference/scripts";
import { EMPTY_STATE, isLiveAt, stateText, withLiveFields } from "../reference/state";
import type { State, Value } from "../reference/state";

export interface Shown {
  readonly state: State;
  /** The timestamp up to which the standby claims to have all changes. */
  readonly momentMs: number;
  /** Keys that have expired by this time are not compared. */
  readonly nowMs: number;
  /** Further times at which its groups may judge expiry. */
  readonly timesMs?: readonly number[];
  readonly step: number;
  /** It must have all writes that were acknowledged before this step. */
  readonly completeStep: number;
  readonly before: Shown | undefined;
}

interface Write {
  readonly operation: Operation;
  /** The versions that it has written or read. */
  readonly needs: (readonly [name: string, version: number])[];
}

interface Version {
  readonly value: Value | undefined;
  readonly write?: Write;
}

/** By "database/key", the number of its version. */
type Cut = Map<string, number>;

const ABSENT: readonly Version[] = [{ value: undefined }];
/** Their effects rest on all keys that they name. */
const READS_ITS_KEYS = /^(COPY|SUNIONSTORE|ZUNIONSTORE)$/;

export class PrimaryCuts {
  private readonly versions = new Map<string, readonly Version[]>();
  private readonly writes: Write[] = [];
  private readonly cuts = new Map<Shown | undefined, Cut>([[undefined, new Map()]]);

  constructor(order: readonly Placed[]) {
    let before = EMPTY_STATE.values;
    for (const { operation, state } of order) {
      const { values } = keysOnly(state);
      this.add(operation, before, values);
      before = values;
    }
  }

  /** The commands that have changed a key. */
  get writers(): readonly Operation[] {
    return this.writes.map(({ operation }) => operation);
  }

  /** Call this for the state before it first. */
  check(shown: Shown): void {
    const { state, nowMs, completeStep, before } = shown;
    const cut = new Map(this.cuts.get(before));
    for (const write of this.writes) {
      const { reply, returned } = write.operation;
      if (reply !== undefined && returned < completeStep) this.include(cut, write, shown);
    }
    const names = new Set([...this.versions.keys(), ...state.values.keys()]);
    for (let isStable = false; !isStable;) {
      isStable = true;
      for (const name of names) {
        const [versions, least] = [this.versionsOf(name), cut.get(name) ?? 0];
        const text = textOf(state.values.get(name), nowMs);
        if (textOf(versions[least]!.value, nowMs) === text) continue;
        const later = versions.find(({ value }, at) => at > least && textOf(value, nowMs) === text);
        if (later === undefined) {
          const { value, write } = versions[least]!;
          const cause = write && `#${write.operation.id} ${commandText(write.operation)}`;
          throw new Error(
            `at ${shown.momentMs}, the standby shows ${name}${text}, but needs ${name}${textOf(value, nowMs)} of ${cause} or a later value`,
          );
        }
        this.include(cut, later.write!, shown);
        isStable = false;
      }
    }
    this.cuts.set(shown, cut);
  }

  /** The next state must still include the one before this. */
  skip(shown: Shown): void {
    this.cuts.set(shown, this.cuts.get(shown.before)!);
  }

  private include(cut: Cut, { operation, needs }: Write, shown: Shown): void {
    const { id, invoked, nowMs = 0 } = operation;
    // A step may end within a millisecond. A new era may begin with an earlier time.
    const isInTime = nowMs <= timeInEra(shown.momentMs) + 1 || eraOf(shown.momentMs) > 0;
    assert(invoked <= shown.step && isInTime, `at ${shown.momentMs}, the standby shows #${id} of ${nowMs}`);
    for (const [name, version] of needs) {
      for (let at = cut.get(name) ?? 0; at < version; at = cut.get(name)!) {
        cut.set(name, at + 1);
        this.include(cut, this.versionsOf(name)[at + 1]!.write!, shown);
      }
    }
  }

  /** The model also removes the expired keys that a command meets. That is no write. */
  private add(operation: Operation, before: State["values"], after: State["values"]): void {
    const write: Write = { operation, needs: [] };
    for (const name of new Set([...before.keys(), ...after.keys()])) {
      const value = after.get(name);
      if (value === before.get(name)) continue;
      const nowMs = operation.nowMsOf?.(name.split("/")[1]!) ?? operation.nowMs ?? 0;
      if (textOf(value, nowMs) === textOf(before.get(name), nowMs)) continue;
      write.needs.push([name, this.versionsOf(name).length]);
      this.versions.set(name, [...this.versionsOf(name), { value, write }]);
    }
    if (write.needs.length === 0) return;
    this.writes.push(write);
    if (!READS_ITS_KEYS.test(operation.words[0]!)) return;
    for (const name of operation.words.map((word) => `${operation.database}/${word}`))
      write.needs.push([name, this.versionsOf(name).length - 1]);
  }

  private versionsOf(name: string): readonly Version[] {
    return this.versions.get(name) ?? ABSENT;
  }
}

const texts = new WeakMap<Value, string>();

function textOf(value: Value | undefined, nowMs: number): string {
  if (value === undefined || !isLiveAt(value, nowMs)) return " absent";
  const live = withLiveFields(value, nowMs);
  if (!texts.has(live)) texts.set(live, stateText({ ...EMPTY_STATE, values: new Map([["", live]]) }));
  return texts.get(live)!;
}
