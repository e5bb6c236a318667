// Finds data for a blocking pop whose keys lie in several groups, such as BRPOP a b. It changes only one key, so it needs no transaction.
//
//   find ──▶ a key exists ──────────────────────────────────────▶ the caller pops there, as an ordinary write
//     └────▶ none: a place in each group ──▶ one of them invites ──┘
import type { ByteString } from "../../../base/primitives/index";
import type { AwaitedKeys } from "../../kv/index";
import type { Attempt, HlcTime } from "../protocol";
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
    const { awaited, scope } = this;
    const byGroup = keysByGroup(scope.routes, awaited.database, awaited.keys);
    const valueType = ignoresOtherTypes ? awaited.type : 0;
    const existing = new Set<ByteString | null | undefined>();
    let unanswered = byGroup.size;
    let silentGroup: number | undefined;
    for (const [group, keys] of byGroup) {
      scope.send(group, { kind: "find", keys, valueType }, (outcome) => {
        if (outcome.kind === "done") existing.add(outcome.readyKey);
        else silentGroup = group;
        if (--unanswered > 0) return;
        done(
          silentGroup === undefined
            ? { readyKey: awaited.keys.find((key) => existing.has(key)) }
            : { silentGroup },
        );
      });
    }
  }

  /** Calls `answered` once, when there may be data. If it names a key, an element of that key is left to the command until `leave`. */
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
        answered(outcome.kind === "done" ? (outcome.readyKey ?? undefined) : undefined);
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
