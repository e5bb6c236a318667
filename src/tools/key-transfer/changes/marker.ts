// The key in which Basalt notes how far an import has applied the changes of its source.
//
//   <history> <offset> <database>[,<history> <offset> <database> …][ <refusals>][ unchecked][ fields][ #<layout>]
//
// Example for a cluster with two masters: "9f3a… 5120 0,c07e… 88 0 fields #5d41402a".
import type { Reply } from "../../../formats/resp/index";
import type { Position } from "../servers/replication-link";

export const MARKER = "basalt:import";
/** The marker while the first copy is not complete. */
export const COPYING = "copying";
const FORM = /^(\w+ \d+ \d+(?:,\w+ \d+ \d+)*)(?: (\d+))?( unchecked)?( fields)?(?: #(\w+))?$/;

export interface StreamPlace extends Position {
  /** The database of the source that the next command uses. */
  readonly database: number;
}

export interface ImportCheckpoint {
  /** One for each master of the source. */
  readonly streams: readonly StreamPlace[];
  /** The number of keys and commands up to here that Basalt has refused. */
  readonly refusals: number;
  /** Some commands up to here have run, but their replies were not read. So `refusals` may be too low. */
  readonly isUnchecked?: boolean;
  /** Some fields of hashes may have deferred times. */
  readonly defersFields: boolean;
  /** A hash of the masters' slots and of the database map, or empty. An import goes on only if its own is the same. */
  readonly layout: string;
}

export function markerText({
  streams,
  refusals,
  isUnchecked,
  defersFields,
  layout,
}: ImportCheckpoint): string {
  const words = [
    streams.map(({ history, offset, database }) => `${history} ${offset} ${database}`).join(","),
  ];
  if (refusals > 0) words.push(String(refusals));
  if (isUnchecked === true) words.push("unchecked");
  if (defersFields) words.push("fields");
  if (layout !== "") words.push(`#${layout}`);
  return words.join(" ");
}

export function checkpointIn(marker: Reply): ImportCheckpoint | undefined {
  const match = typeof marker === "string" ? FORM.exec(marker) : null;
  if (match === null) return undefined;
  const [, places = "", refusals = 0, unchecked, fields, layout = ""] = match;
  const streams = places.split(",").map((place) => {
    const [history = "", offset, database] = place.split(" ");
    return { history, offset: Number(offset), database: Number(database) };
  });
  return {
    streams,
    refusals: Number(refusals),
    isUnchecked: unchecked !== undefined,
    defersFields: fields !== undefined,
    layout,
  };
}
