// Replies of commands on streams, without the parts that depend on the moment.
import { TypedReply } from "../../src/formats/resp/index";
import { itemsOf, render } from "./typed-client";

const PRESENT_ID = /\b\d{13}-\d+\b/g;
const DAY_MS = 86_400_000;
/** Fields of XINFO. Redis 7.0 miscounts the first two ("lag-after-deletions") and lacks the last two. Basalt has no radix tree. */
const LEFT_OUT = new Set([
  "entries-read",
  "lag",
  "idle",
  "seen-time",
  "radix-tree-keys",
  "radix-tree-nodes",
  "inactive",
  "active-time",
]);

function isPresent(ms: number): boolean {
  return Math.abs(ms - Date.now()) < DAY_MS;
}

/** The reply as text. XADD chooses ids by the time, and pending entries have a time of delivery, or an idle time. */
export function withoutTimes(reply: TypedReply): string {
  return render(simplified(reply)).replace(PRESENT_ID, (id) =>
    isPresent(Number.parseInt(id, 10)) ? "a present id" : id,
  );
}

function simplified(reply: TypedReply): TypedReply {
  if (!Array.isArray(reply.value)) {
    return typeof reply.value === "number" && isPresent(reply.value) ? new TypedReply(":", 0) : reply;
  }
  const items = itemsOf(reply);
  const kept = items.filter((_, at) => !isLeftOut(items, at) && !isIdleConsumer(items[at]!)).map(simplified);
  // A pending entry in the reply of XPENDING: id, consumer, idle time, deliveries.
  const isPending = items.length === 4 && items[2]!.type === ":" && items[3]!.type === ":";
  if (isPending) kept[2] = new TypedReply(":", Math.floor(Number(items[2]!.value) / 1_000_000));
  return new TypedReply(reply.type, kept);
}

/** The difference "idle-consumers": Redis 7.0 creates a consumer only when it gets an entry. */
function isIdleConsumer(reply: TypedReply): boolean {
  const words = Array.isArray(reply.value) ? itemsOf(reply).map(({ value }) => value) : [];
  if (words[0] !== "name") return false;
  return (
    (words[4] === "idle" && words[3] === 0) ||
    (words[2] === "seen-time" && words[words.indexOf("pel-count") + 1] === 0)
  );
}

function isLeftOut(items: readonly TypedReply[], at: number): boolean {
  if (items[at]!.type === ":" && items[at - 1]?.value === "consumers") return true;
  return LEFT_OUT.has(String(items[at]!.value)) || (at > 0 && LEFT_OUT.has(String(items[at - 1]!.value)));
}
