// Rewrites the payloads of Basalt's DUMP for servers that cannot read them. Basalt writes collections element by element, which all
// servers understand. Only the version, streams and hashes with expiring fields are in the way.
import { elementPages } from "./element-pages";
import { FIRST_VALKEY_VERSION, RdbType, VALKEY_TYPES, WRITTEN_VERSION } from "./format";
import { FIELD_EXPIRY_VERSION, writeExpiringHash } from "./hash-writer";
import { PAYLOAD_END_BYTES, payloadOf } from "./payload";
import type { Payload } from "./payload";
import { RdbInput } from "./rdb-input";
import { RdbOutput } from "./rdb-output";
import { StreamReader } from "./stream-reader";
import { writeConsumerHead, writeDelivery, writeGroupHead } from "./stream-writer";
import { skipDeliveries, skipLengths, skipStreamEntriesAndGroups, skipStrings } from "./value-end";

const REDIS_6_VERSION = 9;

/** A stream loses the counters that Redis 7 has added. A hash must not be one whose fields can expire. */
export function forRedis6({ type, payload }: Payload): Payload {
  const value = payload.subarray(0, -PAYLOAD_END_BYTES);
  return payloadOf(type === RdbType.stream2 ? partsOfOlderStream(value) : [value], REDIS_6_VERSION);
}

function partsOfOlderStream(value: Buffer): Buffer[] {
  const input = new RdbInput(value, 1);
  const parts: Buffer[] = [Buffer.of(RdbType.stream)];
  let start = input.at;
  const leaveOut = (lengths: number): void => {
    parts.push(value.subarray(start, input.at));
    skipLengths(input, lengths);
    start = input.at;
  };
  // The entries, their number and the last id stay. The first id, the highest deleted id and the number of added entries go.
  skipStrings(input, 2 * input.length());
  skipLengths(input, 3);
  leaveOut(5);
  for (let groups = input.length(); groups > 0; groups--) {
    // The name and the last id stay. The number of entries that the group has read goes.
    input.skipString();
    skipLengths(input, 2);
    leaveOut(1);
    skipDeliveries(input, RdbType.stream2);
  }
  return [...parts, value.subarray(start)];
}

/** Whether the value is a stream that remembers ids of XADD IDMP. */
export function hasProducerIds({ type, payload }: Payload): boolean {
  if (type !== RdbType.stream4 && type !== RdbType.stream5) return false;
  const input = new RdbInput(payload, 1, payload.length - PAYLOAD_END_BYTES);
  skipStreamEntriesAndGroups(input, type);
  // The two limits precede the producers.
  skipLengths(input, 2);
  return input.length() > 0;
}

/** For a stream of the type `stream5`. It forgets the ids of its producers, and its released entries get a consumer with the empty name. */
export function withoutProducers({ type, payload }: Payload): Payload {
  const input = new RdbInput(payload, 1, payload.length - PAYLOAD_END_BYTES);
  skipStrings(input, 2 * input.length());
  skipLengths(input, 8);
  const entries = payload.subarray(1, input.at);
  const groups = [...new StreamReader(input, type).groups(Infinity)].filter((group) => group !== undefined);
  const output = new RdbOutput(false);
  output.length(groups.length);
  for (const { name, lastId, entriesRead, consumers, pending } of groups) {
    writeGroupHead(output, name, lastId, entriesRead);
    output.length(pending.length);
    const owned = consumers.map((): string[] => []);
    for (const delivery of pending) {
      writeDelivery(output, delivery);
      owned[delivery.consumer]!.push(delivery.id);
    }
    output.length(consumers.length);
    for (const [at, ids] of owned.entries()) {
      writeConsumerHead(output, consumers[at]!);
      output.length(ids.length);
      for (const id of ids) output.raw(id);
    }
  }
  return payloadOf([Buffer.of(RdbType.stream2), entries, output.take()], WRITTEN_VERSION);
}

/** For a hash with `hasFieldExpiries`. Valkey 9 has a form of its own, which element-pages.ts shows. */
export function forValkey(hash: Payload): Payload {
  const output = beginHash(hash, RdbType.valkeyHashWithExpiries - VALKEY_TYPES);
  for (const [name, value, expiryMs] of fieldsOf(hash)) {
    output.string(name);
    output.string(value);
    output.int64(expiryMs === 0 ? -1 : expiryMs);
  }
  return payloadOf([output.take()], FIRST_VALKEY_VERSION);
}

/** For a hash with `hasFieldExpiries`. Returns an ordinary hash, or undefined if a field has a time to live. */
export function withoutFieldExpiries(hash: Payload): Payload | undefined {
  const output = beginHash(hash, RdbType.hash);
  for (const [name, value, expiryMs] of fieldsOf(hash)) {
    if (expiryMs !== 0) return undefined;
    output.string(name);
    output.string(value);
  }
  return payloadOf([output.take()], WRITTEN_VERSION);
}

/** `strings` has the names and values in turn, and `expiries` a time or 0 for each field. */
export function hashOf(strings: readonly string[], expiries: readonly number[]): Payload {
  const output = new RdbOutput(false);
  output.byte(RdbType.hashWithExpiries);
  const write = writeExpiringHash(output, expiries.length, 1);
  expiries.forEach((expiryMs, at) => write(strings[2 * at]!, strings[2 * at + 1]!, expiryMs));
  const hash = payloadOf([output.take()], FIELD_EXPIRY_VERSION);
  return withoutFieldExpiries(hash) ?? hash;
}

function beginHash(hash: Payload, typeByte: number): RdbOutput {
  const output = new RdbOutput(false);
  let fields = 0;
  for (const { expiries } of pagesOf(hash)) fields += expiries.length;
  output.byte(typeByte);
  output.length(fields);
  return output;
}

function pagesOf({ type, payload }: Payload): ReturnType<typeof elementPages> {
  return elementPages(new RdbInput(payload, 1, payload.length - PAYLOAD_END_BYTES), type);
}

function* fieldsOf(hash: Payload): Generator<readonly [name: string, value: string, expiryMs: number]> {
  for (const { strings, expiries } of pagesOf(hash)) {
    for (const [at, expiryMs] of expiries.entries()) yield [strings[2 * at]!, strings[2 * at + 1]!, expiryMs];
  }
}
