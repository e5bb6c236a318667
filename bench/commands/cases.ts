// All cases: those of the command table's commands on data, in each size, and the loads of applications.
import { ALL_COMMANDS } from "../../src/protocols/redis/index";
import type { CommandSpec } from "../../src/protocols/redis/index";
import { BasaltError } from "../../src/base/primitives/index";
import { FIXTURES } from "./fixtures";
import type { Fixture, FixtureName } from "./fixtures";
import { APPLICATIONS } from "./recipes/applications";
import { COLLECTIONS } from "./recipes/collections";
import { KEYS, WHOLE_DATABASES } from "./recipes/keys";
import { MODULES } from "./recipes/modules";
import type { Recipes } from "./recipes/recipes";
import { STRINGS } from "./recipes/strings";
import type { Case, Recipe } from "./requests";

export const SIZES = [10, 1000, 100_000] as const;
export const APPLICATION = "application";

/** By their full names, such as `xgroup|create`. */
const COMMANDS: ReadonlyMap<string, CommandSpec> = new Map(
  ALL_COMMANDS.flatMap(
    (spec) =>
      spec.subcommands?.map((sub) => [`${spec.name}|${sub.name}`, sub] as const) ?? [
        [spec.name, spec] as const,
      ],
  ),
);

/** It names a key, or it reads or writes all of them. */
function isOnData({ categories, flags, function: { kind }, keys }: CommandSpec): boolean {
  if (kind !== "evaluated") return false;
  return keys[0] > 0 || flags.includes("movablekeys") || categories.includes("keyspace");
}

export function commandOf({ name }: Pick<Case, "name">): string {
  return name.split(" ")[0]!;
}

function recipeOf(given: string | Recipe): Recipe {
  return typeof given === "string" ? { request: given } : given;
}

function casesOf(recipes: Recipes): Case[] {
  return Object.entries(recipes).flatMap(([fixtureName, byName]) =>
    Object.entries(byName).flatMap(([name, given]) => {
      const [fixture, recipe] = [fixtureName as FixtureName, recipeOf(given)];
      const family = COMMANDS.get(commandOf({ name }))?.group;
      if (family === undefined) throw new BasaltError("BAD_TEMPLATE", `The case ${name} names no command.`);
      const { hasOneSize }: Fixture = FIXTURES[fixture];
      const maxSize = hasOneSize ? SIZES[0] : (recipe.maxSize ?? Infinity);
      return SIZES.filter((size) => size <= maxSize).map((size) => ({
        ...recipe,
        name,
        family,
        fixture,
        size,
      }));
    }),
  );
}

/** In the order in which they must run. The small size of a command comes first, and warms its code for the others. */
export function allCases(): Case[] {
  const applications = Object.entries(APPLICATIONS).map(([name, [fixture, size, given]]) => {
    return { ...recipeOf(given), name, family: APPLICATION, fixture, size };
  });
  // An index would make every later write of a hash look at its prefixes.
  return [
    ...[STRINGS, ...COLLECTIONS, KEYS].flatMap(casesOf),
    ...applications,
    ...[MODULES, WHOLE_DATABASES].flatMap(casesOf),
  ];
}

export function commandsWithoutCase(): string[] {
  const covered = new Set(allCases().map(commandOf));
  return [...COMMANDS].filter(([name, spec]) => isOnData(spec) && !covered.has(name)).map(([name]) => name);
}
