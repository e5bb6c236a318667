// Changes the matches of a path. Their places form a tree, which is rewritten from its last place to its first, and from the inside out.
// So no change moves a match that has yet to be changed, and every container is opened once:
//
//   delete $[0,2] of [7,8,9]        index 2 first: [7,8]        then index 0: [8]
import type { Steps } from "../kv/index";
import { eachMember, memberAt, openText } from "./containers";
import type { Container, JsonSource, Member } from "./containers";
import type { Json } from "./json-text";
import { checkDocumentBytes } from "./limits";
import type { Match } from "./selection";

/** An edit returns this to delete its value. */
export const deleted: unique symbol = Symbol("deleted");

export interface Edited<Result> {
  /** Absent if the value stays as it is. */
  readonly value?: Json | typeof deleted;
  readonly result: Result;
}

/** `depth` is the number of containers around the value. Returns undefined if the edit does not apply to it. */
export type Edit<Result> = (value: Json, depth: number) => Steps<Edited<Result> | undefined>;

interface MatchNode<Result> {
  isMatch: boolean;
  inner: Map<number, MatchNode<Result>> | undefined;
  result: Result | undefined;
}

/**
 * Returns the new root, which is undefined if nothing has changed, a result for each match, and the number of changed values. A value
 * that is matched twice is changed once. With `replacesInner`, matches inside other matches are left out.
 */
export function* editMatches<Result>(
  source: JsonSource,
  root: Json,
  matches: readonly Match[],
  edit: Edit<Result>,
  replacesInner = false,
): Steps<{
  readonly root: Json | typeof deleted | undefined;
  readonly results: readonly (Result | undefined)[];
  readonly changes: number;
}> {
  const { work } = source;
  const newPlace = (): MatchNode<Result> => ({ isMatch: false, inner: undefined, result: undefined });
  const top = newPlace();
  const placeOf = ({ parent, index }: Match): MatchNode<Result> => {
    if (parent === undefined) return top;
    const place = placeOf(parent);
    place.inner ??= new Map<number, MatchNode<Result>>();
    const { inner } = place;
    if (!inner.has(index)) inner.set(index, newPlace());
    return inner.get(index)!;
  };
  const places: MatchNode<Result>[] = [];
  for (const match of matches) {
    const place = placeOf(match);
    place.isMatch = true;
    places.push(place);
    if (work.isSpent()) yield "pause";
  }

  const rewriter = new Rewriter(source, edit, replacesInner, source.bytesOf(root));
  const changed = yield* rewriter.rewrite(root, top, 0);
  return { root: changed, results: places.map(({ result }) => result), changes: rewriter.changes };
}

class Rewriter<Result> {
  changes = 0;

  constructor(
    private readonly source: JsonSource,
    private readonly edit: Edit<Result>,
    private readonly replacesInner: boolean,
    /** The size of the whole document. */
    private bytes: number,
  ) {}

  *rewrite(old: Json, place: MatchNode<Result>, depth: number): Steps<Json | typeof deleted | undefined> {
    const { source } = this;
    const { isMatch, inner } = place;
    const changed =
      inner === undefined || (isMatch && this.replacesInner)
        ? undefined
        : yield* this.rewriteMembers(old, inner, depth);
    const edited = isMatch ? yield* this.edit(changed ?? old, depth) : undefined;
    place.result = edited?.result;
    if (edited?.value === undefined) return changed;
    this.changes++;
    // One value may be copied to a million places.
    if (edited.value !== deleted) {
      this.bytes += source.bytesOf(edited.value) - source.bytesOf(changed ?? old);
      checkDocumentBytes(this.bytes);
    }
    return edited.value;
  }

  private *rewriteMembers(
    old: Json,
    inner: ReadonlyMap<number, MatchNode<Result>>,
    depth: number,
  ): Steps<Json | undefined> {
    const container = yield* this.source.open(old);
    let hasChanged = false;
    for (const index of inner.size === 1 ? inner.keys() : Uint32Array.from(inner.keys()).sort().reverse()) {
      const member = yield* memberAt(container, index);
      const value = yield* this.rewrite(member.value, inner.get(index)!, depth + 1);
      if (value === deleted) yield* container.remove(index, index + 1);
      else if (value !== undefined) yield* container.replace(member, value);
      hasChanged ||= value !== undefined;
      if (this.source.work.isSpent(member.value.length)) yield "pause";
    }
    return hasChanged ? container.close() : undefined;
  }
}

/** Applies a patch as in RFC 7396: objects are merged, their members with null are deleted, and any other value replaces the old one. */
export function* merged(source: JsonSource, old: Json, patch: Json): Steps<Json> {
  if (patch[0] !== "{") return patch;
  const object = yield* source.open(old[0] === "{" ? old : "{}");
  // These come last, so that a long patch does not lengthen the searches in a short text.
  const added: [name: Json, value: Json][] = [];
  yield* eachMember(yield* openText(patch, source.work), source.work, (member) =>
    mergeMember(source, object, member, added),
  );
  for (const [name, value] of added) {
    yield* object.add(name, value);
    if (source.work.isSpent(value.length)) yield "pause";
  }
  return object.close();
}

function* mergeMember(
  source: JsonSource,
  object: Container,
  { name, value }: Member,
  added: [name: Json, value: Json][],
): Steps {
  const member = yield* object.find(name);
  if (value === "null") {
    if (member !== undefined) yield* object.remove(member.index, member.index + 1);
  } else if (member === undefined) added.push([name, yield* merged(source, "null", value)]);
  else yield* object.replace(member, yield* merged(source, member.value, value));
}
