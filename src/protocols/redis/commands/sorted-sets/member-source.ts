// The inputs of ZUNION, ZINTER and ZDIFF: sorted sets, and sets whose members count as having the score 1.
import type { ByteString } from "../../../../base/primitives/index";
import type { Reader, Run, Steps } from "../../../../database/kv/index";
import { MEMBER_ROWS, PackedCursor, ValueType, hasElementRows } from "../../../../storage/engine/index";
import type { Members } from "../collections/member-lookup";
import { eachRun } from "../collections/named-runs";
import type { MemberPage } from "../collections/named-runs";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { SCORE_BYTES, scoreFrom, scoreOf } from "./scores";

export interface ScoredMember {
  readonly member: ByteString;
  readonly score: number;
}

export interface ScoredPage extends MemberPage {
  readonly names: readonly ByteString[];
  readonly scores: readonly number[];
}

function pageOf(names: ByteString[], scores: number[], run: Run | undefined, total: number): ScoredPage {
  return {
    count: names.length,
    namesAt: (ranks) => ranks.map((rank) => names[rank]!),
    run,
    total,
    names,
    scores,
  };
}

/** The score in the content of a member. That of a set's member is empty. */
export function scoreIn(content: ByteString): number {
  return content === "" ? 1 : scoreOf(content);
}

export class MemberSource {
  readonly length: number;
  private known: Members | undefined;

  /** `value` is a sorted set or a set. Undefined if the key does not exist. */
  constructor(
    private readonly reader: Reader,
    private readonly value: StoredValue | undefined,
  ) {
    this.length = value?.header.length ?? 0;
  }

  /** For lookups. */
  get members(): Members {
    const { value, length } = this;
    if (this.known !== undefined) return this.known;
    if (value !== undefined && hasElementRows(value.header)) {
      const hasContents = value.header.type === ValueType.sortedSet;
      const prefix = elementsOf(value.database, value.key, value.header) + (hasContents ? MEMBER_ROWS : "");
      this.known = { rows: { prefix, hasContents }, length };
    } else {
      const contents = new Map<ByteString, ByteString>();
      this.eachPacked((name, content) => contents.set(name, content));
      this.known = contents;
    }
    return this.known;
  }

  /** Visits the members in no particular order. `visit` returns false to end early. */
  *eachPage(visit: (page: ScoredPage) => boolean | Steps<boolean>): Steps {
    const { value, length: total } = this;
    const members = value !== undefined && hasElementRows(value.header) ? this.members : undefined;
    if (members !== undefined && "rows" in members) {
      return yield* eachRun(this.reader, members.rows, "", (run) => {
        const [names, scores]: [ByteString[], number[]] = [[], []];
        for (const cursor = new PackedCursor(run.packed); cursor.next();) {
          names.push(cursor.text);
          scores.push(run.hasContents && cursor.next() ? scoreFrom(run.packed, cursor.start) : 1);
        }
        return visit(pageOf(names, scores, run, total));
      });
    }
    const [names, scores]: [ByteString[], number[]] = [[], []];
    this.eachPacked((name, content) => {
      names.push(name);
      scores.push(scoreIn(content));
    });
    const answer = visit(pageOf(names, scores, undefined, total));
    if (typeof answer === "object") yield* answer;
  }

  private eachPacked(visit: (name: ByteString, content: ByteString) => void): void {
    const header = this.value?.header;
    const packed = header?.rest ?? "";
    const scoreBytes = header?.type === ValueType.sortedSet ? SCORE_BYTES : 0;
    for (const cursor = new PackedCursor(packed); cursor.next();) {
      const nameAt = cursor.start + scoreBytes;
      visit(packed.slice(nameAt, cursor.end), packed.slice(cursor.start, nameAt));
    }
  }
}
