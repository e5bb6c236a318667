// The numbers of the RDB format. Redis 7.0 writes version 10, Redis 7.2 and Valkey 8 write 11, Redis 7.4 to 8.8 write 12 to 14,
// and Valkey 9 writes 80.

/** The version that Basalt writes, so that Redis 7.0 can load it. */
export const WRITTEN_VERSION = 10;
/** Redis 8.8 writes it, and Basalt for a stream of the type `stream5`. */
export const EXTENDED_STREAM_VERSION = 14;
/** Redis 8.10 writes it. */
export const COMPACT_HASH_VERSION = 15;
/** Valkey counts its versions from here. It leaves those from 12 to 79 to Redis. */
export const FIRST_VALKEY_VERSION = 80;
/** Redis and Valkey give different meanings to the bytes of types from here on. */
const FIRST_DIVERGING_TYPE = 22;
/** Added to the bytes of Valkey's own types, so that each type has one number. */
export const VALKEY_TYPES = 256;
/** The longest string that Redis accepts. */
export const MAX_STRING_BYTES = 512 * 1024 * 1024;
/** The longest string that is read as text: an element, a name, the code of a library. Basalt stores no longer one. */
export const MAX_TEXT_BYTES = 16 * 1024 * 1024;
/** The most bytes that a compressed listpack or ziplist may unpack to. Redis keeps them at about 8 KiB and one element. */
export const MAX_PACKED_BYTES = 4 * MAX_TEXT_BYTES;

/** The first byte of a value says how it is encoded. */
export const RdbType = {
  string: 0,
  list: 1,
  set: 2,
  /** Scores as text. */
  sortedSetText: 3,
  hash: 4,
  /** Scores as doubles. */
  sortedSet: 5,
  oldModule: 6,
  module: 7,
  hashZipmap: 9,
  listZiplist: 10,
  setIntset: 11,
  sortedSetZiplist: 12,
  hashZiplist: 13,
  listQuicklist: 14,
  stream: 15,
  hashListpack: 16,
  sortedSetListpack: 17,
  listQuicklist2: 18,
  stream2: 19,
  setListpack: 20,
  stream3: 21,
  hashWithExpiries: 24,
  hashListpackWithExpiries: 25,
  /** Also has the ids that producers gave with XADD IDMP. */
  stream4: 26,
  /** Also has the pending entries that XNACK has released. */
  stream5: 27,
  array: 28,
  valkeyHashWithExpiries: VALKEY_TYPES + 22,
} as const;

/** The type that the first byte of a value names in a file or payload of this version. */
export function typeIn(byte: number, version: number): number {
  return version >= FIRST_VALKEY_VERSION && byte >= FIRST_DIVERGING_TYPE ? VALKEY_TYPES + byte : byte;
}

/** Other things than values begin with one of these bytes. */
export const Opcode = {
  /** In Redis, data that modules attach to the next key. In Valkey, slots that are moving to the server. */
  keyMetadata: 243,
  slotInfo: 244,
  function: 245,
  oldFunction: 246,
  moduleAuxiliary: 247,
  idle: 248,
  frequency: 249,
  auxiliary: 250,
  resize: 251,
  expiryMs: 252,
  expirySeconds: 253,
  database: 254,
  end: 255,
} as const;

/** The types that a client sees, by the names of the command TYPE. */
export type ValueKind = "string" | "list" | "set" | "zset" | "hash" | "stream";

const EXPIRING_HASHES: readonly number[] = [
  RdbType.hashWithExpiries,
  RdbType.hashListpackWithExpiries,
  RdbType.valkeyHashWithExpiries,
];

const KINDS: Readonly<Record<ValueKind, readonly number[]>> = {
  string: [RdbType.string],
  list: [RdbType.list, RdbType.listZiplist, RdbType.listQuicklist, RdbType.listQuicklist2],
  set: [RdbType.set, RdbType.setIntset, RdbType.setListpack],
  zset: [RdbType.sortedSetText, RdbType.sortedSet, RdbType.sortedSetZiplist, RdbType.sortedSetListpack],
  hash: [RdbType.hash, RdbType.hashZipmap, RdbType.hashZiplist, RdbType.hashListpack, ...EXPIRING_HASHES],
  stream: [RdbType.stream, RdbType.stream2, RdbType.stream3, RdbType.stream4, RdbType.stream5],
};

/** Undefined for arrays, for the values of modules, and for unknown types. */
export function kindOf(type: number): ValueKind | undefined {
  return (Object.keys(KINDS) as ValueKind[]).find((kind) => KINDS[kind].includes(type));
}

/** Redis 8.10 stores the names of fields once for many hashes. Only its source code describes these four types, so they are refused by name. */
export function isCompactHash(type: number): boolean {
  return type >= 29 && type <= 32;
}

/** Whether the fields of a hash of this type can expire. */
export function hasFieldExpiries(type: number): boolean {
  return EXPIRING_HASHES.includes(type);
}

/** Redis takes -1 for "never", and Basalt 0. Any other time at or before the epoch has passed, and must not be mistaken for 0. */
export function expiryOf(ms: number): number {
  return ms === -1 ? 0 : Math.min(Math.max(ms, 1), Number.MAX_SAFE_INTEGER);
}
