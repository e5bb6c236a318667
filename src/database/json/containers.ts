// Arrays and objects, opened one level deep. Paths and commands work on this interface, so they do not know whether a value is a
// text or lies in rows.
import { assert } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { Steps } from "../kv/index";
import { endOfValue } from "./json-text";
import type { Json } from "./json-text";
import { Work } from "./limits";

export interface Member {
  readonly index: number;
  /** With its quotes. Empty in an array. */
  readonly name: Json;
  readonly value: Json;
}

export interface Container {
  readonly isObject: boolean;
  readonly length: number;
  /** The members [from, to). */
  slice(from: number, to: number): Steps<readonly Member[]>;
  find(name: Json): Steps<Member | undefined>;
  /** The following methods are for commands that write. Their changes belong to the value that `close` returns. */
  replace(member: Member, value: Json): Steps;
  /** Inserts into an array. */
  insert(index: number, values: readonly Json[]): Steps;
  /** Adds a name that the object lacks, at its end. */
  add(name: Json, value: Json): Steps;
  remove(from: number, to: number): Steps;
  close(): Json;
}

/** Resolves the values of one document. */
export interface JsonSource {
  readonly work: Work;
  open(container: Json): Steps<Container>;
  /** The length of a value's text. */
  bytesOf(value: Json): number;
  text(value: Json): Steps<ByteString>;
}

/** For values that are whole texts. Its steps only pause. */
export function textSource(): JsonSource {
  const work = new Work();
  return {
    work,
    open: (container) => openText(container, work),
    bytesOf: (value) => value.length,
    text: immediately,
  };
}

/** The steps of a callback that has its result at once. V8 needs microseconds for each generator function that is made inside another function. */
export function* immediately<T>(result: T): Steps<T> {
  return result;
}

/** Runs steps that wait for nothing. */
export function withoutPauses<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    assert(step.value === "pause" || step.value === "long", "these steps wait for nothing");
  }
}

const MEMBERS_A_PAGE = 256;

/** Visits the members [from, to) with pauses, until `visit` returns false. */
export function* eachMember(
  container: Container,
  work: Work,
  visit: (member: Member) => Steps<boolean | void> | boolean | void,
  from = 0,
  to = container.length,
): Steps {
  for (; from < to; from += MEMBERS_A_PAGE) {
    for (const member of yield* container.slice(from, Math.min(to, from + MEMBERS_A_PAGE))) {
      const answer = visit(member);
      if ((typeof answer === "object" ? yield* answer : answer) === false) return;
      if (work.isSpent(member.name.length + member.value.length)) yield "pause";
    }
  }
}

export function* memberAt(container: Container, index: number): Steps<Member> {
  return (yield* container.slice(index, index + 1))[0]!;
}

export function* openText(text: Json, work: Work): Steps<TextContainer> {
  const isObject = text[0] === "{";
  const [names, values]: [Json[], Json[]] = [[], []];
  for (let at = 1; at < text.length - 1;) {
    const start = isObject ? endOfValue(text, at) + 1 : at;
    const end = endOfValue(text, start);
    if (isObject) names.push(text.slice(at, start - 1));
    values.push(text.slice(start, end));
    if (work.isSpent(end - at)) yield "pause";
    at = end + 1;
  }
  return new TextContainer(isObject, names, values);
}

export class TextContainer implements Container {
  constructor(
    readonly isObject: boolean,
    /** Empty for an array. */
    private readonly names: Json[],
    private values: Json[],
  ) {}

  get length(): number {
    return this.values.length;
  }

  *slice(from: number, to: number): Steps<readonly Member[]> {
    return this.values
      .slice(from, to)
      .map((value, at) => ({ index: from + at, name: this.names[from + at] ?? "", value }));
  }

  *find(name: Json): Steps<Member | undefined> {
    const index = this.names.indexOf(name);
    return index < 0 ? undefined : { index, name, value: this.values[index]! };
  }

  *replace({ index }: Member, value: Json): Steps {
    this.values[index] = value;
  }

  *insert(index: number, values: readonly Json[]): Steps {
    this.values = this.values.slice(0, index).concat(values, this.values.slice(index));
  }

  *add(name: Json, value: Json): Steps {
    this.names.push(name);
    this.values.push(value);
  }

  *remove(from: number, to: number): Steps {
    this.names.splice(from, to - from);
    this.values.splice(from, to - from);
  }

  close(): Json {
    const { names, values } = this;
    return this.isObject
      ? `{${values.map((value, at) => `${names[at]}:${value}`).join()}}`
      : `[${values.join()}]`;
  }
}
