// The parameters of CONFIG: their interface, and functions that make the various kinds.
//
// A parameter judges a value without changing anything, so CONFIG SET can check several values before it sets the
// first. If it refuses one, its `problem` becomes the end of Redis's message "CONFIG SET failed … -". Values are
// ByteStrings, so clients get back exactly the bytes that they sent.
import type { ByteString } from "../../../base/primitives/index";
import type { LiveSettings, SettingOf } from "./live-settings";

export type Judged<T> = { readonly value: T } | { readonly problem: string };

/**
 * - `mutable`: CONFIG SET changes it, and the new value applies from then on.
 * - `fixed`: Redis can change it, Basalt cannot. Only the present value is accepted, so no request is silently ignored.
 * - `immutable`, `protected`: every value is refused, in Redis's words.
 */
export type ParameterAccess = "mutable" | "fixed" | "immutable" | "protected";

export interface Parameter {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly access: ParameterAccess;
  /** The option of `serve` that sets it at the start. Absent if only the file's table [redis] can set it. */
  readonly option?: string;
  /** In a cluster, CONFIG SET changes it on all nodes. */
  readonly isShared?: boolean;
  /** Releases below this level accept only this value, or lack the parameter. */
  readonly fixedBelow?: { readonly level: number; readonly value: ByteString };
  get(): ByteString;
  /** For a value that names only a part of the setting: a value that names all of it. */
  complete?(text: ByteString): ByteString;
  /** Why CONFIG SET would have no effect at present. */
  whyFixedNow?(): string | undefined;
  /** Checks a value. If it is valid, the returned function sets it. */
  judge(text: ByteString): Judged<() => void>;
}

export interface ParameterTraits {
  readonly aliases?: readonly string[];
  readonly option?: string;
  /** Called after the value was set. */
  readonly changed?: () => void;
}

const INT64_MAX = 2n ** 63n - 1n;
export const INT32_MAX = 2 ** 31 - 1;

/** Reads a signed 64-bit integer as strictly as Redis does: no plus sign, no leading zeros. */
export function parseInteger(text: string): bigint | undefined {
  if (!/^(0|-?[1-9][0-9]{0,18})$/.test(text)) return undefined;
  const value = BigInt(text);
  return value <= INT64_MAX && value >= -INT64_MAX - 1n ? value : undefined;
}

const MEMORY_UNITS: ReadonlyMap<string, bigint> = new Map([
  ["", 1n],
  ["b", 1n],
  ["k", 1000n],
  ["kb", 1024n],
  ["m", 1_000_000n],
  ["mb", 1024n ** 2n],
  ["g", 1_000_000_000n],
  ["gb", 1024n ** 3n],
  // The units that the options of `serve` show.
  ...["kib", "mib", "gib", "tib"].map((unit, at) => [unit, 1024n ** BigInt(at + 1)] as const),
]);

/** Reads a size in Redis's notation: `1kb` is 1024 bytes, `1k` is 1000. */
export function parseMemory(text: string): bigint | undefined {
  const match = /^([0-9]{1,19})([a-z]*)$/i.exec(text);
  const unit = match === null ? undefined : MEMORY_UNITS.get(match[2]!.toLowerCase());
  if (match === null || unit === undefined) return undefined;
  return BigInt(match[1]!) * unit;
}

/** Returns a function that makes numeric parameters with the given notation. */
function numericKind(read: (text: string) => bigint | undefined, problem: string) {
  return (
    settings: LiveSettings,
    name: string,
    key: SettingOf<number>,
    low: number,
    high: bigint | number = INT64_MAX,
    traits: ParameterTraits = {},
  ): Parameter => {
    // CONFIG GET shows the exact number that was set. The settings hold a JavaScript number, which may be rounded.
    let exact: bigint | undefined;
    return valueParameter(
      name,
      () => String(exact !== undefined && Number(exact) === settings[key] ? exact : settings[key]),
      (text) => {
        const value = read(text);
        if (value === undefined) return { problem };
        if (value < low || value > high)
          return { problem: `argument must be between ${low} and ${high} inclusive` };
        return {
          value: () => {
            exact = value;
            settings[key] = Number(exact);
          },
        };
      },
      traits,
    );
  };
}

export const integerParameter = numericKind(parseInteger, "argument couldn't be parsed into an integer");

export const memoryParameter = numericKind(parseMemory, "argument must be a memory value");

export function booleanParameter(settings: LiveSettings, name: string, key: SettingOf<boolean>): Parameter {
  return valueParameter(
    name,
    () => (settings[key] ? "yes" : "no"),
    (text) => {
      const word = text.toLowerCase();
      if (word !== "yes" && word !== "no") return { problem: "argument must be 'yes' or 'no'" };
      return {
        value: () => {
          settings[key] = word === "yes";
        },
      };
    },
  );
}

/** A parameter whose value is one of a few words. */
export function wordParameter(
  name: string,
  words: readonly string[],
  get: () => string,
  set: (word: string) => void,
  traits: ParameterTraits = {},
): Parameter {
  return valueParameter(
    name,
    get,
    (text) => {
      const word = text.toLowerCase();
      if (words.includes(word)) return { value: () => set(word) };
      return { problem: `argument(s) must be one of the following: ${words.join(", ")}` };
    },
    traits,
  );
}

/** A parameter with its own notation. */
export function valueParameter(
  name: string,
  get: () => ByteString,
  judge: (text: ByteString) => Judged<() => void>,
  traits: ParameterTraits = {},
): Parameter {
  const { aliases = [], changed, ...rest } = traits;
  return {
    name,
    aliases,
    access: "mutable",
    ...rest,
    get,
    judge(text) {
      const judged = judge(text);
      if ("problem" in judged || changed === undefined) return judged;
      return {
        value: () => {
          judged.value();
          changed();
        },
      };
    },
  };
}

/** A parameter that Redis can change and Basalt cannot. `why` explains this to clients that try. */
export function fixedParameter(
  name: string,
  value: ByteString,
  why: string,
  shown = /^\d/.test(value) ? value : `'${value}'`,
): Parameter {
  const problem = `${why}. The only accepted value is ${shown}`;
  const judge: Parameter["judge"] = (text) =>
    text.toLowerCase() === value ? { value: () => undefined } : { problem };
  return { name, aliases: [], access: "fixed", get: () => value, judge };
}

export function immutableParameter(
  name: string,
  get: () => ByteString,
  access: "immutable" | "protected" = "immutable",
): Parameter {
  return {
    name,
    aliases: [],
    access,
    get,
    judge: () => ({ problem: `can't set ${access} config` }),
  };
}
