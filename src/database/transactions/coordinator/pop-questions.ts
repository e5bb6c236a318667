// Finds data for a blocking pop whose keys lie in several groups, such as BRPOP a b. It changes only one key, so it needs no transaction.
//
//   find ──▶ a key exists ─────────────────────────────────────────┬─▶ the keys before it are empty ──▶ the caller pops, as an ordinary write
//     └────▶ none: a place in each group ──▶ one of them invites ──┘
//
// Workers name their queues by priority, and groups answer at different moments. Example: a is found empty, a client pushes to a and then
// to b, and b is found full. So the earlier keys are asked again after a later one has shown its data.
import { reached } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { AwaitedKeys } from "../../kv/index";
import type { Attempt, HlcTime, TransactionKey } from "../protocol";
import { keysByGroup } from "./data-question";
import type { QuestionScope } from "./data-question";

/** The first key that exists, if there is one. Or else the group that has not answered. */
export type FoundKey = { readonly readyKey: ByteString | undefined } | { readonly silentGroup: number };

/** For one command. */
export class PopQuestions {
  /** Names the places. Its age keeps the command's position among those who wait. */
  private attempt: Attempt | undefined;
  private readonly places = new Set<number>();

  constructor(
    private readonly scope: QuestionScope,
    private readonly newAttempt: (age: HlcTime | undefined) => Attempt,
    private readonly awaited: Pick<AwaitedKeys, "database" | "keys" | "type">,
  ) {}

  /** With `ignoresOtherTypes`, a key of another type counts as empty. */
  find(ignoresOtherTypes: boolean, done: (found: FoundKey) => void): void {
    const { keys, type } = this.awaited;
    this.findAmong(keys, undefined, ignoresOtherTypes ? type : 0, done);
  }

  /** `readyKey` comes after these keys, and is the result if none of them exists. */
  private findAmong(
    keys: readonly ByteString[],
    readyKey: ByteString | undefined,
    valueType: number,
    done: (found: FoundKey) => void,
  ): void {
    const { awaited, scope } = this;
    const byGroup = keysByGroup(scope.routes, awaited.database, keys);
    /** Each group's first key that exists, with all its keys. */
    const existing = new Map<ByteString | null | undefined, readonly TransactionKey[]>();
    let unanswered = byGroup.size;
    let silentGroup: number | undefined;
    const answered = (): void => {
      if (silentGroup !== undefined) return done({ silentGroup });
      const first = keys.find((key) => existing.has(key));
      if (first === undefined) return done({ readyKey });
      if (readyKey !== undefined) reached("a pop finds data in an earlier key");
      // Its own group has seen its other keys at the same moment.
      const seen = new Set(existing.get(first)!.map(({ userKey }) => userKey));
      const earlier = this.keysBefore(first).filter((key) => !seen.has(key));
      this.findAmong(earlier, first, valueType, done);
    };
    if (unanswered === 0) return answered();
    for (const [group, own] of byGroup) {
      scope.send(group, { kind: "find", keys: own, valueType }, (outcome) => {
        if (outcome.kind === "done") existing.set(outcome.readyKey, own);
        else silentGroup = group;
        if (--unanswered === 0) answered();
      });
    }
  }

  private keysBefore(key: ByteString): readonly ByteString[] {
    const { keys } = this.awaited;
    return keys.slice(0, keys.indexOf(key));
  }

  /** Calls `answered` once, when there may be data. If it names a key, the group that has invited the command holds its other clients back until `leave`. */
  await(answered: (readyKey: ByteString | undefined) => void): void {
    const { awaited, places, scope } = this;
    const attempt = this.newAttempt(this.attempt?.age);
    this.attempt = attempt;
    for (const [group, keys] of keysByGroup(scope.routes, awaited.database, awaited.keys)) {
      places.add(group);
      const request = {
        kind: "await",
        attempt,
        keys,
        valueType: awaited.type,
        consumerGroup: null,
        isPop: true,
      } as const;
      scope.send(group, request, (outcome) => {
        if (this.attempt !== attempt || !places.delete(group)) return;
        this.leave();
        places.add(group);
        const invited = outcome.kind === "done" ? (outcome.readyKey ?? undefined) : undefined;
        if (invited === undefined) return answered(undefined);
        this.findAmong(this.keysBefore(invited), invited, awaited.type, (found) => {
          if (this.attempt === attempt && places.has(group))
            answered("readyKey" in found ? found.readyKey : undefined);
        });
      });
    }
  }

  /** Gives up all places. Call this before the next `await`, too. */
  leave(): void {
    const { attempt, places, scope } = this;
    for (const group of places) scope.send(group, { kind: "abort", attempt: attempt! }, () => undefined);
    places.clear();
  }
}
