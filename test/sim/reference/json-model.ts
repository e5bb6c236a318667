// A plain model of the commands on one JSON document. It was written from Redis's documentation and RFC 9535, and shares no code with src/.
// The simulators, the hammer and the unit tests use it. Numbers are small integers, and texts are ASCII.

type Value = null | boolean | number | string | Value[] | { [name: string]: Value };
type Holder = Record<string | number, Value>;

/** The place of a value. The root lies in a holder of its own. */
interface ValueLocation {
  readonly holder: Holder;
  readonly key: string | number;
  readonly outer: readonly ValueLocation[];
}

export const REFUSED = Symbol("refused");
export type ModelReply = string | number | null | typeof REFUSED | readonly ModelReply[];

export interface DocumentOutcome {
  readonly reply: ModelReply;
  /** Undefined if the key does not exist afterwards. */
  readonly text: string | undefined;
}

const valueAt = ({ holder, key }: ValueLocation): Value => holder[key]!;
const isSame = (one: ValueLocation, other: ValueLocation): boolean =>
  one.holder === other.holder && one.key === other.key;
const isObject = (value: Value | undefined): value is { [name: string]: Value } =>
  typeof value === "object" && value !== null && !Array.isArray(value);

function childrenOf(place: ValueLocation): ValueLocation[] {
  const value = valueAt(place);
  const keys = Array.isArray(value) ? [...value.keys()] : isObject(value) ? Object.keys(value) : [];
  return keys.map((key) => ({ holder: value as Holder, key, outer: [...place.outer, place] }));
}

const withDescendants = (place: ValueLocation): ValueLocation[] => [
  place,
  ...childrenOf(place).flatMap(withDescendants),
];

/** Knows `.name`, `..name`, `[*]`, `[index]`, `[from:to]` and `[?(@>number)]`. */
function follow(places: readonly ValueLocation[], segment: string): ValueLocation[] {
  if (segment.startsWith("..")) return follow(places.flatMap(withDescendants), segment.slice(1));
  return places.flatMap((place) => {
    const children = childrenOf(place);
    if (segment === "[*]") return children;
    if (segment.startsWith(".")) return children.filter(({ key }) => key === segment.slice(1));
    const [first, second] = segment.match(/-?\d+/g)!.map(Number);
    if (segment.startsWith("[?"))
      return children.filter(
        (child) => typeof valueAt(child) === "number" && (valueAt(child) as number) > first!,
      );
    if (!Array.isArray(valueAt(place))) return [];
    return second === undefined ? [children.at(first!) ?? []].flat() : children.slice(first, second);
  });
}

/** Each place once, the innermost first. */
function insideOut(places: readonly ValueLocation[]): ValueLocation[] {
  const distinct = places.filter((place, at) => places.findIndex((other) => isSame(place, other)) === at);
  return distinct.sort(
    (one, other) =>
      other.outer.length - one.outer.length || (Number(other.key) || 0) - (Number(one.key) || 0),
  );
}

function outermost(places: readonly ValueLocation[]): ValueLocation[] {
  return insideOut(places).filter(
    ({ outer }) => !outer.some((around) => places.some((place) => isSame(place, around))),
  );
}

function patched(old: Value | undefined, patch: Value): Value {
  if (!isObject(patch)) return patch;
  const object = isObject(old) ? old : {};
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete object[name];
    else object[name] = patched(object[name], value);
  }
  return object;
}

/** `words` are those of the command, with a key and a path that begins with `$`. */
export function runOnDocument(
  text: string | undefined,
  [name, , path, ...rest]: readonly string[],
): DocumentOutcome {
  const segments = path!.match(/\.\.?\w+|\[[^\]]*\]/g) ?? [];
  const root: ValueLocation = {
    holder: { root: JSON.parse(text ?? "null") as Value },
    key: "root",
    outer: [],
  };
  const isAssignment = name === "JSON.SET" || name === "JSON.MERGE";
  if (text === undefined && !(isAssignment && segments.length === 0 && rest[1] !== "XX")) {
    return {
      reply: name === "JSON.DEL" ? 0 : name === "JSON.GET" || rest[1] === "XX" ? null : REFUSED,
      text,
    };
  }
  if (name === "JSON.DEL" && segments.length === 0) return { reply: 1, text: undefined };
  const reply = isAssignment
    ? assign(root, segments, name === "JSON.MERGE", rest[0]!, text === undefined ? "absent" : rest[1])
    : run(name!, segments.reduce(follow, [root]), rest);
  return { reply, text: reply === REFUSED ? text : JSON.stringify(valueAt(root)) };
}

function assign(
  root: ValueLocation,
  segments: readonly string[],
  merges: boolean,
  given: string,
  condition?: string,
): ModelReply {
  const made = (old?: Value): Value =>
    merges && old !== undefined ? patched(old, JSON.parse(given) as Value) : (JSON.parse(given) as Value);
  const matches = segments.reduce(follow, [root]);
  if (condition === (matches.length > 0 ? "NX" : "XX")) return null;
  for (const place of outermost(matches))
    place.holder[place.key] = made(condition === "absent" ? undefined : valueAt(place));
  if (matches.length > 0) return "OK";
  const parents = segments.slice(0, -1).reduce(follow, [root]).map(valueAt);
  const last = segments.at(-1)!;
  if (/^\[-?\d+\]$/.test(last)) return parents.some((parent) => Array.isArray(parent)) ? REFUSED : null;
  const objects = /^\.\w/.test(last) ? parents.filter(isObject) : [];
  for (const object of objects) object[last.slice(1)] = made();
  return objects.length > 0 ? "OK" : null;
}

function run(name: string, matches: readonly ValueLocation[], rest: readonly string[]): ModelReply {
  if (name === "JSON.GET") return JSON.stringify(matches.map(valueAt));
  if (name === "JSON.DEL" || name === "JSON.CLEAR")
    return outermost(matches).filter(name === "JSON.DEL" ? remove : clear).length;
  const places = insideOut(matches);
  const results = places.map((place) => change(name, place, rest));
  if (results.includes(REFUSED)) return REFUSED;
  const replies = matches.map((match) => results[places.findIndex((place) => isSame(place, match))]!);
  return name === "JSON.NUMINCRBY" ? JSON.stringify(replies) : replies;
}

function remove({ holder, key }: ValueLocation): boolean {
  return Array.isArray(holder) ? holder.splice(Number(key), 1).length > 0 : delete holder[key];
}

function clear(place: ValueLocation): boolean {
  const old = valueAt(place);
  place.holder[place.key] = Array.isArray(old) ? [] : isObject(old) ? {} : typeof old === "number" ? 0 : old;
  return JSON.stringify(old) !== JSON.stringify(valueAt(place));
}

function change(name: string, { holder, key }: ValueLocation, rest: readonly string[]): ModelReply {
  const old = holder[key]!;
  const given = rest.map((word) => JSON.parse(word) as Value);
  const [first, second] = given as [number, number];
  const store = <T extends string | number | boolean>(value: T): T => {
    holder[key] = value;
    return value;
  };
  if (name === "JSON.NUMINCRBY") return typeof old === "number" ? store(old + first) : null;
  if (name === "JSON.STRAPPEND") return typeof old === "string" ? store(old + String(first)).length : null;
  if (name === "JSON.TOGGLE") return typeof old === "boolean" ? Number(store(!old)) : null;
  if (name === "JSON.OBJKEYS") return isObject(old) ? Object.keys(old) : null;
  if (!Array.isArray(old)) return null;
  switch (name) {
    case "JSON.ARRAPPEND":
      return old.push(...given);
    case "JSON.ARRINSERT":
      if (Math.abs(first) > old.length) return REFUSED;
      old.splice(first, 0, ...given.slice(1));
      return old.length;
    case "JSON.ARRPOP":
      return old.length === 0 ? null : JSON.stringify(old.splice(Math.min(first, old.length - 1), 1)[0]);
    case "JSON.ARRTRIM":
      old.splice(0, old.length, ...old.slice(first, second + 1));
      return old.length;
    case "JSON.ARRINDEX":
      return old.indexOf(first);
    case "JSON.ARRLEN":
      return old.length;
    default:
      throw new Error(`the model knows no command ${name}`);
  }
}
