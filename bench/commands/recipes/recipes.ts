// The form of the tables of recipes.
import type { FixtureName } from "../fixtures";
import type { Recipe } from "../requests";

/**
 * By fixture, then by the name of the case. A text is the request. A command that would grow or use up its value comes with
 * one that undoes this, and the figure includes both.
 */
export type Recipes = Readonly<Partial<Record<FixtureName, Readonly<Record<string, string | Recipe>>>>>;

export function serial(request: string): Recipe {
  return { request, isSerial: true };
}

/** Cases for commands that differ only in their names. The template has NAME in that place. */
export function alike(names: string, template: string): Record<string, string> {
  const upper = (name: string): string => name.toUpperCase().replace("|", " ");
  return Object.fromEntries(names.split(" ").map((name) => [name, template.replace("NAME", upper(name))]));
}
