// Resharding jobs in words and tables.
import type { JobMessage, KeysMessage, LegMessage } from "../../cluster/control/index";
import { count, duration, size, tableText } from "../../tools/terminal/index";

const NO_SPACE = "waits for disk space";
const LISTED_RANGES = 3;

export function planText({ remaining, addedShard, removedShard }: JobMessage): string {
  const rows = remaining.map(({ source, target, keys, estimatedBytes }) => [
    source,
    target,
    size(estimatedBytes),
    keysText(keys),
  ]);
  return [
    addedShard === 0 ? "" : `Shard ${addedShard} would be added.\n`,
    rows.length === 0 ? "No keys would move.\n" : tableText(["from", "to", "about", "keys"], rows),
    removedShard === 0 ? "" : `Shard ${removedShard} would be removed.\n`,
  ].join("");
}

export function progressText({
  waitsForSpace,
  state,
  phase,
  movedBytes,
  moved,
  remaining,
  removedShard,
}: JobMessage): string {
  if (moved.length > 0 && remaining.length === 0 && removedShard !== 0)
    return `all keys have moved; shard ${removedShard} goes in about a minute`;
  return `${waitsForSpace ? NO_SPACE : state === "running" ? phase : state}, ${size(movedBytes)}`;
}

export function endText(job: JobMessage): string {
  const { id, state, moved, movedBytes, createdMs, endedMs, addedShard, removedShard, failure } = job;
  const keys = `${amountText(moved)} moved (${size(movedBytes)})`;
  const rest =
    moved.length === 0
      ? "No keys have moved."
      : `${keys}. \`basalt reshard rollback ${id}\` moves them back.`;
  if (state === "failed") return `Job ${id} has failed: ${failure.replace(/\.$/, "")}. ${rest}\n`;
  if (state === "cancelled") return `Job ${id} was cancelled. ${rest}\n`;
  if (state !== "done") return `Job ${id} goes on. \`basalt reshard status\` shows it.\n`;
  const added = addedShard === 0 ? "" : ` Shard ${addedShard} was added.`;
  const removed = removedShard === 0 ? "" : ` Shard ${removedShard} was removed.`;
  return `Job ${id} is done: ${keys} in ${duration((endedMs - createdMs) / 1000)}.${added}${removed}\n`;
}

export function jobsText(jobs: readonly JobMessage[]): string {
  if (jobs.length === 0) return "There are no jobs.\n";
  const rows = jobs.map((job) => {
    const { id, kind, origin, state, phase, progress, movedBytes, failure, rolledBackJob } = job;
    const legs = [...job.moved, ...job.remaining];
    const listed = (groups: readonly number[]): string =>
      [...new Set(groups)].sort((one, other) => one - other).join(", ");
    const way =
      legs.length === 0
        ? ""
        : `${listed(legs.map(({ source }) => source))} to ${listed(legs.map(({ target }) => target))}`;
    const name = rolledBackJob === 0 ? kind : `${kind} ${rolledBackJob}`;
    return [
      id,
      name,
      origin,
      state,
      job.waitsForSpace ? NO_SPACE : phase,
      `${Math.floor(100 * progress)} %`,
      size(movedBytes),
      failure === "" ? way : failure,
    ];
  });
  return tableText(["job", "kind", "by", "state", "phase", "progress", "moved", "shards"], rows);
}

function slotCountOf({ slots }: KeysMessage): number {
  return slots.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

function amountText(legs: readonly LegMessage[]): string {
  const slots = legs.reduce((sum, { keys }) => sum + slotCountOf(keys), 0);
  const ranges = legs.reduce((sum, { keys }) => sum + keys.ordered.length, 0);
  const ordered = `${count(ranges)} ${ranges === 1 ? "range" : "ranges"} of ordered keys`;
  if (slots === 0 && ranges > 0) return ordered;
  return `${count(slots)} ${slots === 1 ? "slot" : "slots"}${ranges === 0 ? "" : ` and ${ordered}`}`;
}

/** In the form that `basalt reshard move` takes, as far as that is short. */
function keysText(keys: KeysMessage): string {
  const slots =
    keys.slots.length > LISTED_RANGES
      ? [`${count(slotCountOf(keys))} slots in ${count(keys.slots.length)} ranges`]
      : keys.slots.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`));
  const text = (key: Uint8Array): string => JSON.stringify(Buffer.from(key).toString()).slice(1, -1);
  return [...slots, ...keys.ordered.map(({ start, end }) => `keys:${text(start)}..${text(end)}`)].join(", ");
}
