// Random forms of the commands and options that Redis 8 and Valkey 9 share, and Redis 7.0 lacks. Times lie far ahead or in the past.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

const UNITS = { HEXPIRE: "EX", HPEXPIRE: "PX", HEXPIREAT: "EXAT", HPEXPIREAT: "PXAT" } as const;
type Unit = (typeof UNITS)[keyof typeof UNITS];

function time(make: CommandMaker, unit: Unit, mayHavePassed: boolean): number {
  const [isAbsolute, hasPassed] = [unit.endsWith("AT"), mayHavePassed && make.random.chance(0.1)];
  const ahead = isAbsolute ? make.absoluteSeconds() : make.relativeSeconds();
  const seconds = hasPassed ? (isAbsolute ? make.pastSeconds() : 0) : ahead;
  return unit.startsWith("P") ? seconds * 1000 : seconds;
}

/** A time with its unit, another option, or nothing. */
function expiration(make: CommandMaker, other: string, mayHavePassed: boolean): (string | number)[] {
  const unit = make.random.pick(Object.values(UNITS));
  return make.random.chance(0.7) ? [unit, time(make, unit, mayHavePassed)] : make.random.pick([[], [other]]);
}

/** Different names: with a name twice, the second meets a time that the first has just set. */
function names({ random }: CommandMaker, field: () => ByteString): ByteString[] {
  if (random.chance(0.06)) return Array.from({ length: random.pick([75, 150, 300]) }, (_, i) => `many ${i}`);
  return [...new Set(Array.from({ length: random.between(1, 4) }, field))];
}

function onFields(
  name: string,
  options: (make: CommandMaker) => readonly (string | number)[] = () => [],
): Generate {
  return (make) => {
    const key = make.key("hash");
    const fields = names(make, () => make.field());
    const words =
      name === "HSETEX" ? fields.flatMap((field) => [field, String(make.random.below(100))]) : fields;
    return plain(make.words(name, key, ...options(make), "FIELDS", fields.length, ...words), [key]);
  };
}

function maybe({ random }: CommandMaker, ...words: string[]): string[] {
  return random.chance(0.4) ? [random.pick(words)] : [];
}

function msetex(make: CommandMaker): RandomCommand {
  const keys = Array.from({ length: make.random.between(1, 3) }, () => make.key("string"));
  const options = [...maybe(make, "NX", "XX"), ...expiration(make, "KEEPTTL", false)];
  return plain(
    make.words("MSETEX", keys.length, ...keys.flatMap((key) => [key, make.value()]), ...options),
    keys,
  );
}

function setIfEqual(make: CommandMaker): RandomCommand {
  const key = make.key("integer");
  const value = (): number => make.random.below(3);
  if (make.random.chance(0.3)) return plain(make.words("SET", key, value()), [key]);
  const options = [...maybe(make, "GET"), ...expiration(make, "KEEPTTL", false)];
  return plain(make.words("SET", key, value(), "IFEQ", value(), ...options), [key], "IFEQ");
}

export const CURRENT_GENERATORS: readonly Generate[] = [
  ...Object.entries(UNITS).map(([name, unit]) =>
    onFields(name, (make) => [time(make, unit, true), ...maybe(make, "NX", "XX", "GT", "LT")]),
  ),
  ...["HTTL", "HPTTL", "HEXPIRETIME", "HPEXPIRETIME", "HPERSIST", "HGETDEL"].map((name) => onFields(name)),
  onFields("HGETEX", (make) => expiration(make, "PERSIST", true)),
  onFields("HSETEX", (make) => expiration(make, "KEEPTTL", true)),
  onFields("HSETEX", (make) => [...maybe(make, "FNX", "FXX"), ...expiration(make, "KEEPTTL", true)]),
  msetex,
  setIfEqual,
];

export const CURRENT_TAGS: readonly string[] = [
  ...Object.keys(UNITS),
  "HTTL",
  "HPTTL",
  "HEXPIRETIME",
  "HPEXPIRETIME",
  "HPERSIST",
  "HGETDEL",
  "HGETEX",
  "HSETEX",
  "MSETEX",
  "SET IFEQ",
];
