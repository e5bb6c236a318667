// Reads the reply to CLUSTER NODES. Each line describes a node:
//
//   id  ip:port@bus[,hostname]  flags  id of its master  ping  pong  epoch  link  slots …
//
// Slots are "7", "0-5460", or, in the line of the node that answers, "[7->-id]" for one that is moving.
import { bytesOf, slotOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { RedisAddress } from "../redis-address";

const WORDS_BEFORE_SLOTS = 8;

export interface Master {
  readonly address: RedisAddress;
  /** The first and last slot of each range, in order. Empty outside of a cluster. */
  readonly slots: readonly (readonly [number, number])[];
}

export interface ClusterView {
  /** The masters that have slots, in the order of their first ones. */
  readonly masters: readonly Master[];
  /** The same, except that the replica of a single master never takes its place. */
  readonly owners: readonly Master[];
  /** All nodes. */
  readonly nodes: readonly RedisAddress[];
  /** The node that has answered is giving away or receiving a slot. */
  readonly isMoving: boolean;
}

/** `asked` is the node that has answered. The others are reached with the same password. */
export function clusterView(reply: string, asked: RedisAddress): ClusterView {
  const lines = reply.split("\n").map((line) => line.trim().split(" "));
  const nodes = lines
    .filter((words) => words.length >= WORDS_BEFORE_SLOTS)
    .map((words) => {
      const isAsked = words[2]!.split(",").includes("myself");
      const slots = words
        .slice(WORDS_BEFORE_SLOTS)
        .filter((word) => !word.startsWith("["))
        .map(rangeOf);
      slots.sort(([a], [b]) => a - b);
      return {
        id: words[0],
        master: words[3],
        isAsked,
        address: isAsked ? asked : addressOf(words[1]!, asked),
        slots,
      };
    });
  const masters = nodes
    .filter(({ slots }) => slots.length > 0)
    .sort((a, b) => a.slots[0]![0] - b.slots[0]![0]);
  // A node that has all keys is copied itself, even if it is a replica.
  const hasAllKeys =
    masters.length <= 1 && nodes.some(({ isAsked, master }) => isAsked && master === (masters[0]?.id ?? "-"));
  return {
    masters: hasAllKeys ? [{ address: asked, slots: masters[0]?.slots ?? [] }] : masters,
    owners: masters,
    nodes: nodes.map(({ address }) => address),
    isMoving: lines.some((words) => words.slice(WORDS_BEFORE_SLOTS).some((word) => word.startsWith("["))),
  };
}

/** The index of the master that has the key, or -1 if none has its slot. */
export function masterOfKey(masters: readonly Master[], name: ByteString): number {
  const slot = slotOf(bytesOf(name), 0, name.length);
  return masters.findIndex(({ slots }) => slots.some(([first, last]) => first <= slot && slot <= last));
}

function rangeOf(word: string): readonly [number, number] {
  const [first, last = first] = word.split("-");
  return [Number(first), Number(last)];
}

function addressOf(word: string, asked: RedisAddress): RedisAddress {
  const [, ip = "", port, hostname = ""] = /^(.*?):(\d+)(?:@\d+)?(?:,([^,]*).*)?$/.exec(word) ?? [];
  // A certificate names the host, and rarely its address.
  const host = asked.isEncrypted && hostname !== "" ? hostname : ip;
  return { ...asked, host: host || asked.host, port: Number(port) };
}
