// Finds out which values a Redis or Valkey can hold, and brings keys into a form that it reads. Versions say little, because
// hosted services and forks report any. So the server is asked to restore samples.
import { MODULE_TYPES, moduleTypeNamed } from "../../../protocols/redis/index";
import { BasaltError } from "../../../base/primitives/index";
import {
  EXTENDED_STREAM_VERSION,
  FIELD_EXPIRY_VERSION,
  RdbOutput,
  RdbType,
  WRITTEN_VERSION,
  forRedis6,
  forValkey,
  hasFieldExpiries,
  moduleNameAt,
  payloadOf,
  withoutFieldExpiries,
  withoutProducers,
  writeExpiringHash,
} from "../../../formats/rdb/index";
import type { KeyRecord, Payload } from "../../../formats/rdb/index";
import { ReplyError } from "../../../formats/resp/index";
import { MAX_PAYLOAD_BYTES } from "../key-loader";
import type { Recipient } from "../key-loader";
import { shownAddress } from "../redis-address";
import type { RedisConnection } from "../redis-connection";
import { MARKER } from "./marker";

const SAMPLE_KEY = `${MARKER}:sample`;
/** In the year 3000. */
const SAMPLE_FIELD_MS = 32_503_680_000_000;
/** Beside its payload, a RESTORE has a key of up to 64 KiB and a few words. */
const COMMAND_BYTES = 128 * 1024;

export interface Abilities {
  /** It reads only the format of Redis 6. */
  readonly isOlder: boolean;
  /** The form in which it reads a hash whose fields expire. */
  readonly fieldExpiries: "redis" | "valkey" | "none";
  /** It reads streams with the ids of producers, and with released entries. */
  readonly hasExtendedStreams?: boolean;
  /** The types of modules that it reads, by their names in serialized values. */
  readonly moduleTypes: readonly string[];
  readonly maxArgumentBytes: number;
}

/** Throws if the server takes no keys at all, for example because it is a replica. It changes nothing. */
export async function abilitiesOf(connection: RedisConnection): Promise<Abilities> {
  const reads = async ({ payload }: Payload): Promise<boolean> => {
    // A key whose time has passed is read, but not stored.
    const words = ["RESTORE", SAMPLE_KEY, 1, payload, "REPLACE", "ABSTTL"];
    const reply = await connection.call(...words);
    if (!(reply instanceof ReplyError)) return true;
    if (/payload version|bad data format/i.test(reply.message)) return false;
    throw connection.refusalOf(words, reply);
  };
  const [text, hash] = [payloadOf([Buffer.of(RdbType.string, 0)], WRITTEN_VERSION), sampleHash()];
  const isOlder = !(await reads(text));
  if (isOlder && !(await reads(forRedis6(text)))) {
    const sentence = `${shownAddress(connection.address)} cannot read Basalt's values. An export needs Redis 6.2 or later, or Valkey.`;
    throw new BasaltError("REFUSED", sentence);
  }
  const fieldExpiries = (await reads(hash)) ? "redis" : (await reads(forValkey(hash))) ? "valkey" : "none";
  const moduleTypes = await moduleTypesOf(connection);
  const hasExtendedStreams = await reads(sampleStream());
  return {
    isOlder,
    hasExtendedStreams,
    fieldExpiries,
    moduleTypes,
    maxArgumentBytes: await maxArgumentBytesOf(connection),
  };
}

/** An old Redis exits at the value of an unknown module, so no value is tried. */
async function moduleTypesOf(connection: RedisConnection): Promise<readonly string[]> {
  const names: string[] = [];
  for (const { foreignProbe, serializedName } of MODULE_TYPES) {
    if (foreignProbe === undefined) continue;
    const reply = await connection.call(foreignProbe, SAMPLE_KEY);
    if (!(reply instanceof ReplyError && /unknown command/i.test(reply.message))) names.push(serializedName);
  }
  return names;
}

function sampleHash(): Payload {
  const output = new RdbOutput(false);
  output.byte(RdbType.hashWithExpiries);
  writeExpiringHash(output, 1, SAMPLE_FIELD_MS)("field", "value", SAMPLE_FIELD_MS);
  return payloadOf([output.take()], FIELD_EXPIRY_VERSION);
}

/** No entries, ids or groups; limits of 1; no producers. */
function sampleStream(): Payload {
  return payloadOf(
    [Buffer.of(RdbType.stream5), Buffer.alloc(10), Buffer.of(1, 1, 0, 0, 0)],
    EXTENDED_STREAM_VERSION,
  );
}

/** If the server hides its settings, Redis's defaults count. */
async function maxArgumentBytesOf(connection: RedisConnection): Promise<number> {
  const setting = async (name: string): Promise<number> => {
    const reply = await connection.call("CONFIG", "GET", name);
    return (Array.isArray(reply) ? Number(reply[1]) : 0) || Infinity;
  };
  const [argument, command] = [
    await setting("proto-max-bulk-len"),
    await setting("client-query-buffer-limit"),
  ];
  return Math.min(MAX_PAYLOAD_BYTES, argument, command - COMMAND_BYTES);
}

export function recipientWith(abilities: Abilities): Recipient {
  return {
    name: "The target",
    isDurable: false,
    maxArgumentBytes: abilities.maxArgumentBytes,
    adapt(key: KeyRecord) {
      const value = formFor(abilities, key);
      if (typeof value === "string") return value;
      return { ...key, ...(abilities.isOlder ? forRedis6(value) : value) };
    },
  };
}

function formFor(
  { fieldExpiries, hasExtendedStreams, moduleTypes }: Abilities,
  value: Payload,
): Payload | string {
  if (value.type === RdbType.stream5 && hasExtendedStreams !== true) return withoutProducers(value);
  if (value.type === RdbType.module) {
    const name = moduleNameAt(value.payload);
    if (moduleTypes.includes(name)) return value;
    const type = moduleTypeNamed(name);
    return type?.foreignProbe === undefined
      ? `it is ${type?.noun ?? `of the type ${name}`}, in a form that only Basalt reads`
      : `it is ${type.noun}, and the target has no module for ${type.view.title}`;
  }
  if (!hasFieldExpiries(value.type) || fieldExpiries === "redis") return value;
  if (fieldExpiries === "valkey") return forValkey(value);
  return withoutFieldExpiries(value) ?? "its fields expire, which needs Redis 7.4 or Valkey 9";
}
