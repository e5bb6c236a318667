// Commands that each group can run for its own keys. The client's node then joins the replies.
//
//   MGET a b c ──▶ group 1: MGET a c ──▶ [1, 3] ─┬─▶ [1, 2, 3]
//              └─▶ group 2: MGET b   ──▶ [2]    ─┘
import { textOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { ReplyCounter } from "../../../../formats/resp/index";
import type { ReplyWriter } from "../../../../formats/resp/index";

export interface Split {
  /** The number of words that belong to each key. */
  readonly step: number;
  /** `replies` has one for each group, and none is an error. `owners` tells for each key which of them it belongs to. */
  join(writer: ReplyWriter, replies: readonly Buffer[], owners: readonly number[]): void;
}

const SUM: Split = {
  step: 1,
  join: (writer, replies) =>
    writer.integer(replies.reduce((sum, reply) => sum + Number(textOf(reply, 1, reply.length)), 0)),
};

export const SPLITS: ReadonlyMap<string, Split> = new Map<string, Split>([
  ["del", SUM],
  ["exists", SUM],
  ["mget", { step: 1, join: interleave }],
  ["mset", { step: 2, join: (writer) => writer.ok() }],
  ["sinter", { step: 1, join: intersect }],
  [
    "sunion",
    { step: 1, join: (writer, replies) => writeSet(writer, [...new Set(replies.flatMap(membersOf))]) },
  ],
  ["touch", SUM],
  ["unlink", SUM],
]);

const LINE_FEED = 0x0a;

function interleave(writer: ReplyWriter, replies: readonly Buffer[], owners: readonly number[]): void {
  const counter = new ReplyCounter();
  const offsets = replies.map((reply) => reply.indexOf(LINE_FEED) + 1);
  writer.array(owners.length);
  for (const owner of owners) {
    const start = offsets[owner]!;
    offsets[owner] = counter.next(replies[owner]!, start);
    writer.bytesFrom(replies[owner]!, start, offsets[owner]);
  }
}

function intersect(writer: ReplyWriter, replies: readonly Buffer[]): void {
  const common = replies.map(membersOf).reduce((kept, members) => {
    const known = new Set(kept);
    return members.filter((member) => known.has(member));
  });
  writeSet(writer, common);
}

/** The bulk strings of a set or an array. */
function membersOf(reply: Buffer): ByteString[] {
  const text = textOf(reply, 0, reply.length);
  const members: ByteString[] = [];
  for (let at = reply.indexOf(LINE_FEED) + 1; at < reply.length;) {
    let length = 0;
    while (reply[++at + 1] !== LINE_FEED) length = 10 * length + reply[at]! - 0x30;
    members.push(text.slice(at + 2, at + 2 + length));
    at += length + 4;
  }
  return members;
}

function writeSet(writer: ReplyWriter, members: readonly ByteString[]): void {
  writer.set(members.length);
  for (const member of members) writer.bulk(member);
}
