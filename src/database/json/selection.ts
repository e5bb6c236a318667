// Finds the values that a path matches, in the order of RFC 9535. Each segment turns the matches so far into new ones:
//
//   $..b[0]    on {"a":{"b":[1]},"b":[2]}        $  →  [2], [1]  →  2, 1
import type { Steps } from "../kv/index";
import { compare } from "./comparisons";
import { eachMember, memberAt, textSource, withoutPauses } from "./containers";
import type { Container, JsonSource, Member } from "./containers";
import { isContainer, unquoted } from "./json-text";
import type { Json } from "./json-text";
import { JsonError, MAX_MATCHES, checkHeldBytes } from "./limits";
import type { Condition, JsonPath, Operand, Query, Segment, Selector } from "./path-parser";
import { Patterns } from "./patterns";

/** A value and its place. The root has no parent. */
export interface Match extends Member {
  readonly parent: Match | undefined;
}

const MATCH_BYTES = 100;
/** A value may be a copy from a row. A longer one is a part of a text that is in memory anyway. */
const MAX_COPIED_BYTES = 4096;

/** Throws a JsonError if the path exceeds a limit. */
export function selectMatches(
  source: JsonSource,
  root: Json,
  { segments }: JsonPath,
): Steps<readonly Match[]> {
  const selection = new Selection(source, { parent: undefined, index: 0, name: "", value: root });
  return selection.follow(selection.root, segments);
}

/** The texts of all matches in a whole text, at once. Throws a JsonError if the path exceeds a limit. */
export function selectInText(text: Json, path: JsonPath): Json[] {
  return withoutPauses(selectMatches(textSource(), text, path)).map(({ value }) => value);
}

class Selection {
  /** A query that begins at the root has the same matches for every tested value. */
  private absolute: Map<Query, readonly Match[]> | undefined;
  private patterns: Patterns | undefined;
  /** The memory of the matches. Those of earlier segments count, too, because they are the parents. */
  private heldBytes = 0;

  constructor(
    private readonly source: JsonSource,
    readonly root: Match,
  ) {}

  *follow(start: Match, segments: readonly Segment[]): Steps<readonly Match[]> {
    let matches = [start];
    for (const segment of segments) {
      const found: Match[] = [];
      for (const match of matches) if (isContainer(match.value)) yield* this.apply(segment, match, found);
      matches = found;
      if (matches.length === 0) break;
    }
    return matches;
  }

  private *apply(segment: Segment, parent: Match, found: Match[]): Steps {
    const { source } = this;
    const container = yield* source.open(parent.value);
    const add = (member: Member): void => {
      if (found.push(this.matchOf(parent, member)) > MAX_MATCHES)
        throw new JsonError(`a JSON path may match at most ${MAX_MATCHES} values`);
    };
    for (const selector of segment.selectors) {
      yield* this.choose(selector, container, add);
      if (source.work.isSpent(container.isObject ? Math.min(container.length, 1000) : 0)) yield "pause";
    }
    if (!segment.isDeep) return;
    yield* eachMember(container, source.work, (member) =>
      isContainer(member.value) ? this.descend(segment, parent, member, found) : true,
    );
  }

  private *descend(segment: Segment, parent: Match, member: Member, found: Match[]): Steps {
    const { heldBytes } = this;
    const { length } = found;
    yield* this.apply(segment, this.matchOf(parent, member), found);
    if (found.length === length) this.heldBytes = heldBytes;
  }

  private matchOf(parent: Match, { index, name, value }: Member): Match {
    this.heldBytes += MATCH_BYTES + name.length + Math.min(value.length, MAX_COPIED_BYTES);
    checkHeldBytes(this.heldBytes, "matches");
    return { parent, index, name, value };
  }

  private *choose(selector: Selector, container: Container, add: (member: Member) => void): Steps {
    const { work } = this.source;
    const { isObject, length } = container;
    switch (selector.kind) {
      case "name": {
        const member = isObject ? yield* container.find(selector.name) : undefined;
        return member && add(member);
      }
      case "index": {
        const index = selector.index < 0 ? length + selector.index : selector.index;
        if (!isObject && index >= 0 && index < length) add(yield* memberAt(container, index));
        return;
      }
      case "slice": {
        const { step } = selector;
        if (isObject || step === 0) return;
        const [low, high] = step > 0 ? [0, length] : [-1, length - 1];
        const within = (bound: number): number =>
          Math.max(low, Math.min(high, bound < 0 ? length + bound : bound));
        const from = within(selector.start ?? -step * Infinity);
        const to = within(selector.end ?? step * Infinity);
        if (step === 1) return yield* eachMember(container, work, add, from, to);
        for (let at = from; step > 0 ? at < to : at > to; at += step) {
          add(yield* memberAt(container, at));
          if (work.isSpent()) yield "pause";
        }
        return;
      }
      case "all":
        return yield* eachMember(container, work, add);
      case "filter":
        return yield* eachMember(container, work, (member) => this.filter(selector.condition, member, add));
    }
  }

  private *filter(condition: Condition, member: Member, add: (member: Member) => void): Steps {
    if (yield* this.holds(condition, { ...member, parent: undefined })) add(member);
  }

  private *holds(condition: Condition, tested: Match): Steps<boolean> {
    if (this.source.work.isSpent()) yield "pause";
    switch (condition.kind) {
      case "&&":
      case "||": {
        const decisive = condition.kind === "||";
        for (const part of condition.parts)
          if ((yield* this.holds(part, tested)) === decisive) return decisive;
        return !decisive;
      }
      case "!":
        return !(yield* this.holds(condition.part, tested));
      case "exists":
        return (yield* this.query(condition.query, tested)).length > 0;
      default: {
        const left = yield* this.valueOf(condition.left, tested);
        const right = yield* this.valueOf(condition.right, tested);
        if (left === undefined || right === undefined) return condition.kind === "!=";
        const { source } = this;
        if (condition.kind !== "=~") return yield* compare(source, left, condition.kind, right);
        if (left[0] !== '"' || right[0] !== '"') return false;
        const [text, pattern] = [unquoted(yield* source.text(left)), unquoted(yield* source.text(right))];
        this.patterns ??= new Patterns(source.work);
        return yield* this.patterns.isFound(pattern, text);
      }
    }
  }

  private *query(query: Query, tested: Match): Steps<readonly Match[]> {
    const known = this.absolute?.get(query);
    if (known !== undefined) return known;
    const { heldBytes } = this;
    const matches = yield* this.follow(query.isAbsolute ? this.root : tested, query.segments);
    this.heldBytes = heldBytes;
    // Two matches tell all that a condition asks.
    if (query.isAbsolute) {
      this.absolute ??= new Map();
      this.absolute.set(query, matches.slice(0, 2));
    }
    return matches;
  }

  /** A query has a value only if it has exactly one match. */
  private *valueOf(operand: Operand, tested: Match): Steps<Json | undefined> {
    if (typeof operand === "string") return operand;
    const matches = yield* this.query(operand, tested);
    return matches.length === 1 ? matches[0]!.value : undefined;
  }
}
