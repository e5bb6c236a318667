// Decodes stored streams as src/storage/engine/README.md describes them. Every count and every order that the rows repeat is checked.
import { assert } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { unpackStrings } from "../../../src/storage/engine/index";
import type { ConsumerGroup, Delivery, StreamValue } from "../reference/stream-value";
import { longList, treeElements } from "./stored-lists";
import type { Rows } from "./stored-lists";

const ID_BYTES = 16;
const U64_BYTES = 8;
const TIME_BYTES = 6;
const FACTS_BYTES = 1 + 2 * ID_BYTES + U64_BYTES + 4;
const ENTRIES = "\x01";
const GROUP = "\x02";
const OF_GROUP = "\x03";
const PRODUCERS = "\x04";
const RELEASED = "\xff\xff\xff\xfe";
const PENDING = "\x01";
const CONSUMER = "\x02";
const CONSUMER_NAME = "\x03";

/** `rest` is that of the header. `isPacked`: all entries lie there. */
export function storedStream(rows: Rows, rest: ByteString, isPacked: boolean): Omit<StreamValue, "expiryMs"> {
  const isExtended = rest.startsWith("\x02");
  assert(isExtended || rest.startsWith("\x01"), "the facts of a stream have format 1 or 2");
  const body = rest.slice(FACTS_BYTES);
  const elements = isPacked ? unpackStrings(body) : longList(rowsBelow(rows, ENTRIES), body);
  const entries = new Map(
    elements.map((element) => [idText(element), unpackStrings(element.slice(ID_BYTES))]),
  );
  assert(
    elements.every(
      (element, at) => at === 0 || elements[at - 1]!.slice(0, ID_BYTES) < element.slice(0, ID_BYTES),
    ),
    "the entries of a stream are in the order of their ids",
  );
  const groups = new Map<string, ConsumerGroup>();
  let others = rows.size - rowsBelow(rows, ENTRIES).size;
  for (const [name, row] of rowsBelow(rows, GROUP)) {
    const own = rowsBelow(rows, OF_GROUP + row.slice(0, 4));
    groups.set(name, storedGroup(own, row));
    others -= 1 + own.size;
  }
  const producers = rowsBelow(isExtended ? rows : new Map(), PRODUCERS);
  assert(
    others === producers.size,
    "every row of a stream belongs to its entries, its producers or one of its groups",
  );
  return {
    type: "stream",
    entries,
    lastId: idText(rest.slice(1)),
    highestDeletedId: idText(rest.slice(1 + ID_BYTES)),
    entriesAdded: getInteger(rest, 1 + 2 * ID_BYTES, U64_BYTES),
    groups,
    ...(producers.size > 0 && { givenIds: storedGivenIds(producers) }),
  };
}

function storedGivenIds(rows: Rows): Map<string, string> {
  const elements = treeElements(rowsBelow(rows, "\x01"), rows.get("\x00")!.slice(24));
  const givenIds = new Map<string, string>();
  const expected = elements
    .filter((each) => each.startsWith("\x01"))
    .flatMap((element) => {
      const [names, id] = [element.slice(1, -ID_BYTES), element.slice(-ID_BYTES)];
      givenIds.set(unpackStrings(names).join(" "), idText(id));
      const end = 1 + names.charCodeAt(0);
      return [element, `\x02${names.slice(0, end)}${id}${names.slice(end)}`, `\x03${id}${names}`];
    });
  assert(
    expected.sort().join() === elements.join(),
    "each given id is listed by itself, by its producer and by its time",
  );
  return givenIds;
}

/** The rows whose sub-keys begin with `prefix`, by the rest of their sub-keys. */
function rowsBelow(rows: Rows, prefix: ByteString): Rows {
  const found = new Map<ByteString, ByteString>();
  for (const [subKey, row] of rows)
    if (subKey.startsWith(prefix)) found.set(subKey.slice(prefix.length), row);
  return found;
}

function storedGroup(rows: Rows, row: ByteString): ConsumerGroup {
  const consumers = new Map<string, string>();
  for (const [name, consumer] of rowsBelow(rows, CONSUMER)) {
    const number = consumer.slice(0, 4);
    assert(rows.get(CONSUMER_NAME + number) === name, `the consumer ${name} is found by its number`);
    consumers.set(number, name);
  }
  const tree = rowsBelow(rows, PENDING);
  assert(rows.size === tree.size + 2 * consumers.size, "a group has no other rows");
  const elements = treeElements(tree, row.slice(4 + ID_BYTES + U64_BYTES + 4));
  const pending = new Map<string, Delivery>();
  const byConsumer: ByteString[] = [];
  for (const element of elements.filter((each) => each.startsWith("\x01"))) {
    const id = element.slice(1, 1 + ID_BYTES);
    const number = element.slice(1 + ID_BYTES, 5 + ID_BYTES);
    const consumer = number === RELEASED ? "" : consumers.get(number);
    assert(consumer !== undefined, "a pending entry belongs to a consumer that exists");
    const place = number === RELEASED ? element.slice(5 + ID_BYTES, -1) : "";
    const atMs = place === "" ? getInteger(element, 5 + ID_BYTES, TIME_BYTES) : 0;
    assert(
      element.length === 5 + ID_BYTES + TIME_BYTES + 1,
      "no entry is delivered 128 times in a simulation",
    );
    pending.set(idText(id), { consumer, atMs, count: element.charCodeAt(element.length - 1) });
    byConsumer.push(`\x02${number}${place}${id}`);
  }
  assert(
    byConsumer.sort().join() === elements.slice(pending.size).join(),
    "each pending entry is listed by its id and by its consumer",
  );
  return { lastId: idText(row.slice(4)), pending };
}

function idText(id: ByteString): string {
  return `${getInteger(id, 0, U64_BYTES)}-${getInteger(id, U64_BYTES, U64_BYTES)}`;
}

/** A big-endian number of up to 2^53 - 1. */
function getInteger(text: ByteString, at: number, bytes: number): number {
  let value = 0;
  for (let byte = 0; byte < bytes; byte++) value = value * 256 + text.charCodeAt(at + byte);
  return value;
}
