// OBJECT reports how Redis would store a value (`encodingName` in types/type-definition.ts), and how often or how recently a key was used.
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { ERR_NO_FREQUENCY, ERR_NO_IDLE_TIME } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { Access, Flags, Tips, evaluated, key } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { countQuietLookup, placeOfKey } from "../lookup";
import type { StoredValue } from "../types/stored-value";
import { definitionOf } from "../types/value-types";
import { withoutUse } from "./keys";
import { storedInteger } from "../strings/string-type";

/** Redis shares the objects of integers below this, and reports a fixed number of references for them. */
const SHARED_INTEGERS = 10_000n;
const SHARED_REFERENCES = 0x7fff_ffff;

/** Runs `answer` for the value of the key. Replies with null if the key is absent. */
function ofValue(answer: (context: DataContext, value: StoredValue) => void | NotReady): DataFunction {
  return withoutUse((context): void | NotReady => {
    const place = placeOfKey(context, 2);
    if (place === notReady) return notReady;
    const { header } = place;
    if (header === null) context.reply.null();
    else if (answer(context, { ...place, header }) === notReady) return notReady;
    // Like Redis, publish no event of a missing key here.
    countQuietLookup(context, header !== null);
  });
}

const encoding = ofValue(({ reader, reply, server }, value): void | NotReady => {
  const name = definitionOf(value.header).encodingName(reader, value, server.settings);
  if (name === notReady) return notReady;
  reply.bulk(name);
});

const refcount = ofValue(({ reply }, { header }) => {
  const integer = storedInteger(header);
  const isShared = integer !== undefined && integer >= 0n && integer < SHARED_INTEGERS;
  reply.integer(isShared ? SHARED_REFERENCES : 1);
});

const freq = ofValue(({ reply, reader, server, session }, value) => {
  if (!server.settings.evictionPolicy.endsWith("lfu")) return reply.error(ERR_NO_FREQUENCY);
  reply.integer(session.uses.usageOf(value, reader.nowMs).frequency);
});

const idletime = ofValue(({ reply, reader, server, session }, value) => {
  if (server.settings.evictionPolicy.endsWith("lfu")) return reply.error(ERR_NO_IDLE_TIME);
  reply.integer(Math.floor(session.uses.usageOf(value, reader.nowMs).idleMs / 1000));
});

export const OBJECT: Row<DataContext> = container("object", [
  evaluated("encoding", 3, Flags.read, key(Access.inspect, 2), encoding, Tips.varying),
  evaluated("freq", 3, Flags.read, key(Access.inspect, 2), freq, Tips.varying),
  evaluated("idletime", 3, Flags.read, key(Access.inspect, 2), idletime, Tips.varying),
  evaluated("refcount", 3, Flags.read, key(Access.inspect, 2), refcount, Tips.varying),
]);
