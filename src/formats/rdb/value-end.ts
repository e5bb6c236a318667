// Finds the end of a value without decoding it. So a value can be passed on as it is.
import { unsupported } from "./errors";
import { RdbType, kindOf } from "./format";
import { skipModule } from "./module-values";
import type { RdbInput } from "./rdb-input";

/** The bytes of an entry's or consumer's id: milliseconds u64 ‖ sequence u64. */
const STREAM_ID_BYTES = 16;
/** A time is stored in 8 bytes. */
const TIME_BYTES = 8;
/** The tags of the elements of an array. */
const ArrayTag = { string: 0, integer: 1, double: 2, shortString: 3 } as const;

/** Moves the input behind the value, which follows the byte of its type. */
export function skipValue(input: RdbInput, type: number): void {
  if (kindOf(type) === "stream") return skipStream(input, type);
  switch (type) {
    case RdbType.listQuicklist:
    case RdbType.list:
    case RdbType.set:
      return skipStrings(input, input.length());
    case RdbType.hash:
      return skipStrings(input, 2 * input.length());
    case RdbType.hashWithExpiries:
      input.skip(TIME_BYTES);
      for (let left = input.length(); left > 0; left--) {
        input.length();
        skipStrings(input, 2);
      }
      return;
    case RdbType.hashListpackWithExpiries:
      input.skip(TIME_BYTES);
      return input.skipString();
    case RdbType.valkeyHashWithExpiries:
      for (let left = input.length(); left > 0; left--) {
        skipStrings(input, 2);
        input.skip(TIME_BYTES);
      }
      return;
    case RdbType.array:
      return skipArray(input);
    case RdbType.sortedSet:
      for (let left = input.length(); left > 0; left--) {
        input.skipString();
        input.skip(8);
      }
      return;
    case RdbType.sortedSetText:
      for (let left = input.length(); left > 0; left--) {
        input.skipString();
        const length = input.byte();
        if (length < 253) input.skip(length);
      }
      return;
    case RdbType.listQuicklist2:
      for (let left = input.length(); left > 0; left--) {
        input.length();
        input.skipString();
      }
      return;
    case RdbType.module:
      input.length64();
      return skipModule(input);
    default:
      if (kindOf(type) === undefined) throw unsupported(`A value of type ${type % 256}`);
      // A string, or a collection that is packed into one.
      return input.skipString();
  }
}

export function skipStrings(input: RdbInput, count: number): void {
  for (let left = count; left > 0; left--) input.skipString();
}

function skipStream(input: RdbInput, type: number): void {
  skipStreamEntriesAndGroups(input, type);
  if (type >= RdbType.stream4) skipProducers(input);
}

export function skipStreamEntriesAndGroups(input: RdbInput, type: number): void {
  skipStrings(input, 2 * input.length());
  // The length and the last id; then the first id, the highest deleted id, and the number of entries ever added.
  skipLengths(input, type === RdbType.stream ? 3 : 8);
  for (let groups = input.length(); groups > 0; groups--) {
    input.skipString();
    skipLengths(input, type === RdbType.stream ? 2 : 3);
    skipDeliveries(input, type);
  }
}

/** The pending entries and the consumers of a group. */
export function skipDeliveries(input: RdbInput, type: number): void {
  for (let pending = input.length(); pending > 0; pending--) {
    input.skip(STREAM_ID_BYTES + TIME_BYTES);
    input.length64();
  }
  for (let consumers = input.length(); consumers > 0; consumers--) {
    input.skipString();
    input.skip(type >= RdbType.stream3 ? 2 * TIME_BYTES : TIME_BYTES);
    input.skip(STREAM_ID_BYTES * input.length());
  }
  if (type >= RdbType.stream5) input.skip(STREAM_ID_BYTES * input.length());
}

/** What XADD IDMP remembers: two limits ‖ producers ‖ (name ‖ count ‖ (producer's id ‖ entry's id) …) … ‖ two counters. */
function skipProducers(input: RdbInput): void {
  skipLengths(input, 2);
  for (let producers = input.length(); producers > 0; producers--) {
    input.skipString();
    for (let left = input.length(); left > 0; left--) {
      input.skipString();
      skipLengths(input, 2);
    }
  }
  skipLengths(input, 2);
}

/** count ‖ 0, or 1 and the index of the last insertion ‖ (index ‖ tag ‖ element) … */
function skipArray(input: RdbInput): void {
  const count = input.length();
  if (input.length() !== 0) input.length();
  for (let left = count; left > 0; left--) {
    input.length();
    const tag = input.length();
    if (tag === ArrayTag.integer || tag === ArrayTag.double) input.skip(8);
    else if (tag === ArrayTag.string || tag === ArrayTag.shortString) input.skipString();
    else throw unsupported(`An element of kind ${tag} in an array`);
  }
}

export function skipLengths(input: RdbInput, count: number): void {
  for (let left = count; left > 0; left--) input.length();
}
