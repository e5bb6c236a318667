// KEEPREF, DELREF and ACKED: what a deletion of entries does about the consumer groups that still need them.
import { loaded } from "../../../../../database/kv/index";
import type { Steps } from "../../../../../database/kv/index";
import type { Arguments } from "../../../../../formats/resp/index";
import type { DataContext } from "../../../table/data-context";
import { eachInSteps } from "../../many-arguments";
import { LookupPace } from "../../pace";
import type { StreamId } from "../stream-ids";
import { openGroup, storedStream } from "./group-editor";
import type { GroupEditor } from "./group-editor";
import { groupsOf } from "./group-view";

const RULES = ["KEEPREF", "DELREF", "ACKED"] as const;
export type ReferenceRule = (typeof RULES)[number];

export function ruleAt(args: Arguments, at: number): ReferenceRule | undefined {
  return RULES.find((word) => args.isWord(at, word));
}

/** Changes the pending entries of a stream's groups within one evaluation. Nothing is written before `save`. */
export class References {
  private readonly changed = new Set<GroupEditor>();

  private constructor(
    private readonly rule: ReferenceRule,
    private readonly groups: readonly GroupEditor[],
    private readonly pace: LookupPace,
  ) {}

  /** For the stream in argument 1, whose type was checked. `opened` is a group that the command has opened already. */
  static *of(context: DataContext, rule: ReferenceRule, opened?: GroupEditor): Steps<References> {
    const { session } = context;
    const pace = new LookupPace(context.reader);
    const stream = rule === "KEEPREF" ? null : yield* loaded(() => storedStream(context, 1));
    const groups: GroupEditor[] = [];
    for (const { name } of stream ? yield* groupsOf(session, stream) : []) {
      groups.push(name === opened?.name ? opened : (yield* loaded(() => openGroup(session, stream!, name)))!);
      if (pace.isSpent()) yield "pause";
    }
    return new References(rule, groups, pace);
  }

  /** Whether `release` can have any effect. */
  get matter(): boolean {
    return this.groups.length > 0;
  }

  /** Whether some group has not got this entry yet, nor any later one. */
  isUndelivered(id: StreamId): boolean {
    return this.groups.some(({ lastId }) => lastId < id);
  }

  /** Returns false if the entry was not pending in the group. */
  *acknowledge(group: GroupEditor, id: StreamId): Steps<boolean> {
    if (this.pace.isSpent()) yield "pause";
    if (!(yield* loaded(() => group.pending.remove(id)))) return false;
    this.changed.add(group);
    return true;
  }

  /** Call this before an entry is deleted. Returns false if it has to stay. */
  *release(id: StreamId): Steps<boolean> {
    for (const group of this.groups) {
      if (this.rule === "DELREF") yield* this.acknowledge(group, id);
      else if (this.pace.isSpent()) yield "pause";
      if (this.rule !== "ACKED") continue;
      if (group.lastId < id || (yield* loaded(() => group.pending.of(id))) !== undefined) return false;
    }
    return true;
  }

  save(): Steps {
    return eachInSteps([...this.changed], (group) => group.save());
  }
}
