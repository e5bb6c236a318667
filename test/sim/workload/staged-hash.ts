// A command that only the simulator has: STAGEHASH key FIRST|LAST field value … replaces the key by a hash of these
// fields. The fields are staged one by one, and the header publishes them at the end. FIRST looks at the old value
// before it stages, LAST afterwards. FIRST lets others write at any pause.
//
// It stands for all commands that write more than memory should hold, and tests their staging with little data.
import { loaded } from "../../../src/database/kv/index";
import type { Steps } from "../../../src/database/kv/index";
import type { CommandContext } from "../../../src/protocols/redis/table/context";
import type { CommandSpec } from "../../../src/protocols/redis/index";
import {
  ValueEncoding,
  ValueType,
  elementPrefix,
  nameSubKey,
  namedValue,
  versionBytes,
} from "../../../src/storage/engine/index";
import type { ValueHeader } from "../../../src/storage/engine/index";

const FIRST_FIELD = 3;

function* stageHash({ args, connection, reply, session }: CommandContext): Steps {
  yield "long";
  const database = session.database(connection.database);
  const key = args.string(1);
  const looksFirst = args.string(2) === "FIRST";
  let old: ValueHeader | null = null;
  if (looksFirst) old = yield* loaded(() => session.header(database, key));
  const version = session.newVersion();
  const prefix = elementPrefix(database, key, versionBytes(version.versionMs, version.versionCounter));
  const fields = new Set<string>();
  for (let at = FIRST_FIELD; at < args.count; at += 2) {
    const field = args.string(at);
    session.put(prefix + nameSubKey(field), namedValue(field, args.string(at + 1)));
    fields.add(field);
    yield at % 3 === 0 ? "pause" : "stage";
  }
  if (!looksFirst) old = yield* loaded(() => session.header(database, key));
  if (old !== null) session.abandonElements(database, key, old);
  session.putHeader(database, key, {
    type: ValueType.hash,
    encoding: ValueEncoding.elements,
    expiryMs: 0,
    ...version,
    length: fields.size,
    rest: "",
  });
  if (!looksFirst) yield "pause";
  reply.integer(fields.size);
}

export const STAGED_HASH: CommandSpec = {
  name: "stagehash",
  arity: -5,
  flags: ["write", "denyoom"],
  keys: [1, 1, 1],
  keyAccess: ["OW", "insert"],
  categories: ["write", "slow"],
  group: "hash",
  function: {
    kind: "evaluated",
    run: stageHash,
    sharesGroup: (args) => (args.string(2) === "FIRST" ? "at any pause" : "at stages"),
  },
};
