// Reads runs (run.ts) from memory as a view shows them, and keeps new ones. collection-runs.ts explains sections and marks.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { hasLongName } from "../../../storage/engine/index";
import type { Page } from "../steps";
import type { CollectionRuns, Mark, Section } from "./collection-runs";
import type { Overlay } from "../rows/overlay";
import { changedRows } from "../rows/overlay/changed-rows";
import { Run, WHOLE_GAP } from "./run";
import type { Gap, NamedRows } from "./run";

/** A change copies its run, and a search passes through half of it. */
export const RUN_ROWS = 128;
const RUN_BYTES = 8 * 1024;
/** A longer name or value takes more time to be sent than to be scanned. */
const ROW_MAX_BYTES = 2048;

/** How to scan a gap for new runs. Longer values are cut, and then the page is not kept. */
export function limitsForRuns(runs: number): { maxRows: number; maxBytes: number; valuePrefixBytes: number } {
  return { maxRows: runs * RUN_ROWS, maxBytes: 4 * runs * RUN_BYTES, valuePrefixBytes: ROW_MAX_BYTES + 1 };
}

/** The batches that a reader sees. */
export interface RunView {
  kind: "latest" | "committed" | "pinned";
  /** The view shows the batches up to this one, which are committed. The latest view shows all others, too. */
  shown: number;
  /** A snapshot of storage may also show some up to this one. */
  mayShow: number;
  /** The reply depends on this batch. */
  observe(sequence: number): void;
}

/** A gap whose rows are worth keeping: scan [lower, upper), and pass the page to `keepRuns`. */
export class Wanted implements Gap {
  readonly lower: ByteString;
  readonly upper: ByteString;

  constructor(
    readonly collection: CollectionRuns,
    readonly from: ByteString,
    readonly next: ByteString | undefined,
  ) {
    const { prefix } = collection;
    this.lower = prefix + from;
    this.upper = next === undefined ? prefixEnd(prefix)! : prefix + next;
  }
}

/** The run that covers the sub-key `from`. It may begin before that. */
export function findRun(overlay: Overlay, view: RunView, rows: NamedRows, from: ByteString): Run | Gap {
  overlay.indexAll();
  const { cache } = overlay;
  const collection = cache.runs.find(rows.prefix) ?? cache.runs.admit(rows, from, overlay.newestSequence);
  if (collection === undefined) return WHOLE_GAP;
  collection.writesSinceRead = 0;
  const position = collection.find(from);
  const { run, sequence, marks } = collection.at(position);
  const next = collection.endOf(position);
  if (run === undefined) {
    const isWanted =
      !collection.hasLongRows &&
      collection.bytes * 3 < cache.runs.maxBytes &&
      !cache.runs.isFull &&
      cache.bytes < cache.allowedBytes &&
      (view.kind !== "pinned" || sequence <= view.shown) &&
      !overlay.ranges.mayCover(rows.prefix);
    return isWanted ? new Wanted(collection, from, next) : { next };
  }
  if (sequence > view.shown) return { next };
  if (marks.length === 0) return run;
  const { bytes } = collection;
  const shown = withMarkedRows(overlay, view, collection, position);
  cache.runs.grown(collection.bytes - bytes);
  return shown ?? { next };
}

/** Also puts the committed changes into the section. Undefined if the hot rows lack a row of the view. */
function withMarkedRows(
  overlay: Overlay,
  view: RunView,
  collection: CollectionRuns,
  position: number,
): Run | undefined {
  const section = collection.at(position);
  const at = collection.prefix.length;
  let run = section.run!;
  let { sequence } = section;
  const marks: Mark[] = [];
  const pending: (readonly [subKey: ByteString, value: ByteString | null])[] = [];
  for (const mark of section.marks) {
    const { key } = mark;
    if (view.kind !== "latest" && mark.sequence > view.mayShow) {
      marks.push(mark);
      continue;
    }
    const newest = overlay.element(key, false);
    const value = newest && overlay.valueOf(newest);
    if (newest === undefined || value === undefined || isLong(key, at, value ?? ""))
      return void collection.drop(position, overlay.newestSequence);
    const written = newest.sequence || overlay.cache.forgottenSequence;
    if (written <= view.shown) {
      run = run.with(key.slice(at), value);
      sequence = Math.max(sequence, written);
      continue;
    }
    const row = view.kind === "latest" ? newest : overlay.element(key, true);
    if (view.kind === "pinned" || row === undefined) return undefined;
    view.observe(row.sequence);
    pending.push([key.slice(at), overlay.valueOf(row)]);
    marks.push(mark);
  }
  if (run !== section.run) {
    const isLarge = run.count > 2 * RUN_ROWS || (run.count > 1 && run.packed.length > 2 * RUN_BYTES);
    collection.replace(position, sectionsOf(collection, isLarge ? run.halves() : [run], sequence, marks));
  }
  for (const [subKey, value] of pending) run = run.with(subKey, value);
  return run;
}

/**
 * Keeps the rows of a page as runs. `findRun` has just returned `wanted`. A session passes committed rows, and a pinned view its own.
 * Both scan with `limitsForRuns`.
 */
export function keepRuns(overlay: Overlay, view: RunView, wanted: Wanted, page: Page): void {
  const { collection, from } = wanted;
  const { prefix, bytes } = collection;
  collection.hasLongRows = page.keys.some((key, row) => isLong(key, prefix.length, page.values[row]!));
  if (collection.hasLongRows) return;
  const position = collection.find(from);
  const gap = collection.at(position);
  const next = page.next === undefined ? wanted.next : page.next.slice(prefix.length);
  const [lower, upper] = [wanted.lower, page.next ?? wanted.upper];
  const { committedSequence } = overlay;
  const marks =
    view.kind === "pinned"
      ? gap.marks.filter(({ key }) => key >= lower && key < upper)
      : changedRows(overlay, lower, upper, false)
          .filter(({ sequence }) => sequence > committedSequence)
          .map(({ key }) => ({ key, sequence: committedSequence + 1 }));
  const sequence = view.kind === "pinned" && marks.length === 0 ? gap.sequence : view.mayShow;
  const sections = sectionsOf(collection, runsOf(collection, page, from, next), sequence, marks);
  if (from > gap.lower) sections.unshift({ ...gap, marks: gap.marks.filter(({ key }) => key < lower) });
  if (next !== undefined && next !== wanted.next)
    sections.push({ ...gap, lower: next, marks: gap.marks.filter(({ key }) => key >= upper) });
  collection.replace(position, sections);
  overlay.cache.runs.grown(collection.bytes - bytes);
}

function isLong(key: ByteString, subKeyAt: number, value: ByteString): boolean {
  return key.length - subKeyAt + value.length > ROW_MAX_BYTES || hasLongName(key, subKeyAt);
}

/** Cuts a page that covers the sub-keys from `lower` to `next`. */
function runsOf(rows: NamedRows, page: Page, lower: ByteString, next: ByteString | undefined): Run[] {
  const { keys, values } = page;
  const at = rows.prefix.length;
  const runs: Run[] = [];
  let [first, bytes, start] = [0, 0, lower];
  keys.forEach((key, row) => {
    if (row - first === RUN_ROWS || bytes >= RUN_BYTES) {
      runs.push(Run.of(rows, page, [first, row], start, key.slice(at)));
      [first, bytes, start] = [row, 0, runs.at(-1)!.next!];
    }
    bytes += key.length - at + values[row]!.length;
  });
  runs.push(Run.of(rows, page, [first, keys.length], start, next));
  return runs;
}

function sectionsOf({ prefix }: NamedRows, runs: readonly Run[], sequence: number, marks: Mark[]): Section[] {
  if (runs.length === 1) return [{ lower: runs[0]!.lower, run: runs[0], sequence, marks }];
  return runs.map((run) => {
    const { lower, next } = run;
    const isInside = ({ key }: Mark): boolean =>
      key >= prefix + lower && (next === undefined || key < prefix + next);
    return { lower, run, sequence, marks: marks.filter(isInside) };
  });
}
