// Reads the rows of a key, and runs commands, for the tests of this folder. This file holds no test.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../../src/base/primitives/index";
import { Crc64, PAYLOAD_END_BYTES, payloadEnd } from "../../../../../../src/formats/rdb/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import {
  decodeValueHeader,
  elementPrefix,
  headerKey,
  versionBytes,
} from "../../../../../../src/storage/engine/index";
import type { ValueHeader } from "../../../../../../src/storage/engine/index";
import type { CommandClient, RedisNode } from "../../redis-node";

/** Runs commands that are separated by "; ". */
export function ask(client: Pick<CommandClient, "call">, lines: string): Reply[] {
  return lines.split("; ").map((line) => client.call(...line.split(" ")));
}

/** About how often a command pauses. The node reads its clock at each pause, to decide whether the turn ends. */
export function pausesOf(node: RedisNode, words: readonly string[]): number {
  const reading = jest.spyOn(node.kv.clock, "monotonicMs");
  node.connect().call(...words);
  return reading.mock.calls.length;
}

/** Each has one changed byte, and the right checksum. */
export function damagedPayloads(payload: ByteString): ByteString[] {
  const random = new SeededRandom(2);
  return Array.from({ length: 100 }, () => {
    const damaged = Buffer.from(payload.slice(0, -PAYLOAD_END_BYTES), "latin1");
    damaged[random.below(Math.min(damaged.length, 200))] = random.below(256);
    return Buffer.concat([damaged, payloadEnd(new Crc64().add(damaged))]).toString("latin1");
  });
}

/** The rows are listed by the ends of their keys. */
export function storedRows(
  node: RedisNode,
  key: string,
): { header: ValueHeader; rows: Map<ByteString, ByteString> } {
  const header = decodeValueHeader(node.page(headerKey(0, key)).values[0]!);
  const prefix = elementPrefix(0, key, versionBytes(header.versionMs, header.versionCounter));
  const { keys, values } = node.page(prefix);
  return { header, rows: new Map(keys.map((each, at) => [each.slice(prefix.length), values[at]!])) };
}

/** The sizes of the rows of a key, except its header, that `change` writes or deletes. */
export function changedRows(node: RedisNode, key: string, change: () => void): number[] {
  const before = storedRows(node, key).rows;
  change();
  const after = storedRows(node, key).rows;
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((each) => before.get(each) !== after.get(each))
    .map((each) => after.get(each)?.length ?? 0);
}
