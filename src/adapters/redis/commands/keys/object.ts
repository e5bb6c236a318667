// OBJECT reports how Redis would store a value (value-encoding.ts). Basalt does not record how often or how recently a
// key was used.
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import type { NotReady } from "../../../../kv/index";
import type { ValueHeader } from "../../../../storage/index";
import type { CommandContext, CommandSpec } from "../../table/context";
import { ERR_NO_FREQUENCY, ERR_NO_IDLE_TIME } from "../../errors";
import { containerOf, helpOf } from "../introspection/containers";
import { countQuietLookup } from "../lookup";
import { encodingNameOf, integerOf } from "./value-encoding";

/** Redis shares the objects of integers below this, and reports a fixed number of references for them. */
const SHARED_INTEGERS = 10_000n;
const SHARED_REFERENCES = 0x7fff_ffff;

/** Runs `answer` for the value of the key. Replies with null if the key is absent. */
function ofValue(
  answer: (
    context: CommandContext,
    database: number,
    key: ByteString,
    header: ValueHeader,
  ) => void | NotReady,
): (context: CommandContext) => void | NotReady {
  return (context): void | NotReady => {
    const { args, reader, reply } = context;
    const database = reader.database(context.connection.database);
    const key = args.string(2);
    const header = reader.header(database, key);
    if (header === notReady) return notReady;
    if (header === null) reply.null();
    else if (answer(context, database, key, header) === notReady) return notReady;
    // Like Redis, publish no event of a missing key here.
    countQuietLookup(context, header !== null);
  };
}

const encoding = ofValue(({ reader, reply, server }, database, key, header): void | NotReady => {
  const name = encodingNameOf(reader, { database, key, header }, server.settings);
  if (name === notReady) return notReady;
  reply.bulk(name);
});

const refcount = ofValue(({ reply }, _database, _key, header) => {
  const integer = integerOf(header);
  const isShared = integer !== undefined && integer >= 0n && integer < SHARED_INTEGERS;
  reply.integer(isShared ? SHARED_REFERENCES : 1);
});

const freq = ofValue(({ reply }) => reply.error(ERR_NO_FREQUENCY));
const idletime = ofValue(({ reply }) => reply.error(ERR_NO_IDLE_TIME));

const READS_OBJECT = {
  arity: 3,
  flags: ["readonly"],
  keys: [2, 2, 1],
  keyAccess: ["RO"],
  categories: ["keyspace", "read", "slow"],
  tips: ["nondeterministic_output"],
  group: "generic",
} as const;

const SUBCOMMANDS: readonly CommandSpec[] = [
  { name: "encoding", since: "2.2.3", ...READS_OBJECT, function: { kind: "evaluated", run: encoding } },
  { name: "freq", since: "4.0.0", ...READS_OBJECT, function: { kind: "evaluated", run: freq } },
  { name: "idletime", since: "2.2.3", ...READS_OBJECT, function: { kind: "evaluated", run: idletime } },
  { name: "refcount", since: "2.2.3", ...READS_OBJECT, function: { kind: "evaluated", run: refcount } },
];
const ALL_SUBCOMMANDS = [
  ...SUBCOMMANDS,
  helpOf("object", SUBCOMMANDS, ["keyspace", "slow"], { since: "6.2.0", group: "generic" }),
];

export const OBJECT_COMMANDS: readonly CommandSpec[] = [
  {
    name: "object",
    arity: -2,
    flags: [],
    keys: [0, 0, 0],
    categories: ["slow"],
    since: "2.2.3",
    group: "generic",
    function: containerOf("object"),
    subcommands: ALL_SUBCOMMANDS,
  },
];
