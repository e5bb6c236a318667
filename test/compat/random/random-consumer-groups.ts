// Random forms of the commands on consumer groups. Idle times are either almost nothing or far more than a test lasts, so both
// servers judge them in the same way.
import type { ByteString } from "../../../src/base/primitives/index";
import { plain } from "../command-maker";
import type { CommandMaker, RandomCommand } from "../command-maker";
import { entryIds, nearbyId, numberOf } from "./random-streams";

type Generate = (make: CommandMaker) => RandomCommand;

/** Tags that usually succeed on an existing key. */
export const CONSUMER_GROUP_TAGS: readonly string[] = [
  "XREADGROUP",
  "XREADGROUP COUNT",
  "XREADGROUP BLOCK",
  "XREADGROUP NOACK",
  "XACK",
  "XPENDING",
  "XPENDING IDLE",
  "XCLAIM",
  "XAUTOCLAIM",
  "XAUTOCLAIM COUNT",
  "XAUTOCLAIM JUSTID",
  ...["IDLE", "TIME", "RETRYCOUNT", "FORCE", "JUSTID", "LASTID"].map((option) => `XCLAIM ${option}`),
  "XGROUP SETID",
  "XGROUP CREATECONSUMER",
  "XGROUP DELCONSUMER",
  "XGROUP DESTROY",
  "XINFO STREAM",
  "XINFO GROUPS",
  "XINFO CONSUMERS",
];

const GROUPS = ["g1", "g1", "g1", "g2"];
const CONSUMERS = ["alice", "bob", "carol", "a"];
const LONG_MS = "1000000";
const LONGER_MS = "5000000";

function group(make: CommandMaker): ByteString {
  return make.random.chance(0.97) ? make.random.pick(GROUPS) : "nosuchgroup";
}

function consumer(make: CommandMaker): ByteString {
  return make.random.pick(CONSUMERS);
}

/** Groups are often created, because other commands replace their streams. */
function create(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("stream");
  const options: ByteString[][] = [];
  if (random.chance(0.5)) options.push(["MKSTREAM"]);
  if (random.chance(0.2)) options.push(["ENTRIESREAD", numberOf(make, -1, 30)]);
  const id = random.chance(0.6) ? "0" : random.chance(0.5) ? "$" : nearbyId(make);
  return plain(make.words("XGROUP", "CREATE", key, group(make), id, ...options.flat()), [], "CREATE");
}

function change(name: string, rest: (make: CommandMaker) => readonly ByteString[]): Generate {
  return (make) => {
    const key = make.key("stream");
    return plain(make.words("XGROUP", name, key, group(make), ...rest(make)), [key], name);
  };
}

function newPlace(make: CommandMaker): ByteString[] {
  const { random } = make;
  const options = random.chance(0.3) ? ["ENTRIESREAD", numberOf(make, -1, 30)] : [];
  return [random.chance(0.4) ? "0" : random.chance(0.5) ? "$" : nearbyId(make), ...options];
}

function xreadgroup(make: CommandMaker): RandomCommand {
  const { random } = make;
  const keys = Array.from({ length: random.chance(0.7) ? 1 : 2 }, () => make.key("stream"));
  const ids = keys.map(() => (random.chance(0.7) ? ">" : random.chance(0.6) ? "0" : nearbyId(make)));
  const options: ByteString[][] = [["GROUP", group(make), consumer(make)]];
  if (random.chance(0.5)) options.push(["COUNT", numberOf(make, 0, 4)]);
  if (random.chance(0.15)) options.push(["NOACK"]);
  // Few of them, because Redis looks at the time only now and then.
  if (random.chance(0.05)) options.push(["BLOCK", random.pick(["1", "2"])]);
  random.shuffle(options);
  const words = make.words("XREADGROUP", ...options.flat(), "STREAMS", ...keys, ...ids);
  const tags = options.map(([word]) => word!).filter((word) => word !== "GROUP");
  return plain(words, keys, ...tags);
}

function xack(make: CommandMaker): RandomCommand {
  const key = make.key("stream");
  return plain(make.words("XACK", key, group(make), ...entryIds(make, 1, 6)), [key]);
}

function xpending(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("stream");
  if (random.chance(0.3)) return plain(make.words("XPENDING", key, group(make)), [key]);
  const idle = random.chance(0.3) ? ["IDLE", random.pick(["0", LONG_MS])] : [];
  const range = random.chance(0.6) ? ["-", "+"] : [nearbyId(make), random.chance(0.5) ? "+" : nearbyId(make)];
  const last = random.chance(0.4) ? [consumer(make)] : [];
  const words = make.words("XPENDING", key, group(make), ...idle, ...range, numberOf(make, 0, 10), ...last);
  return plain(words, [key], ...idle.slice(0, 1));
}

function xclaim(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("stream");
  const options: ByteString[][] = [];
  if (random.chance(0.2)) options.push(["IDLE", random.pick(["0", LONGER_MS])]);
  if (random.chance(0.2)) options.push(["TIME", random.pick(["1000", "99999999999999"])]);
  if (random.chance(0.2)) options.push(["RETRYCOUNT", numberOf(make, 0, 9)]);
  if (random.chance(0.4)) options.push(["FORCE"]);
  if (random.chance(0.2)) options.push(["JUSTID"]);
  if (random.chance(0.1)) options.push(["LASTID", nearbyId(make)]);
  random.shuffle(options);
  const fixed = ["XCLAIM", key, group(make), consumer(make), random.pick(["0", "0", LONG_MS])];
  const words = make.words(...fixed, ...entryIds(make, 1, 6), ...options.flat());
  return plain(words, [key], ...options.map(([word]) => word!));
}

function xautoclaim(make: CommandMaker): RandomCommand {
  const { random } = make;
  const key = make.key("stream");
  const options: ByteString[][] = [];
  if (random.chance(0.5)) options.push(["COUNT", numberOf(make, 1, 4)]);
  if (random.chance(0.3)) options.push(["JUSTID"]);
  random.shuffle(options);
  const start = random.chance(0.6) ? random.pick(["0", "-"]) : nearbyId(make);
  const fixed = ["XAUTOCLAIM", key, group(make), consumer(make), random.pick(["0", "0", LONG_MS]), start];
  return plain(make.words(...fixed, ...options.flat()), [key], ...options.map(([word]) => word!));
}

function xinfo(name: string): Generate {
  return (make) => {
    const { random } = make;
    const key = make.key("stream");
    const full = [[], ["FULL"], ["FULL", "COUNT", numberOf(make, 0, 5)]];
    const rest = name === "STREAM" ? random.pick(full) : name === "CONSUMERS" ? [group(make)] : [];
    return plain(make.words("XINFO", name, key, ...rest), [key], name);
  };
}

export const CONSUMER_GROUP_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [90, create],
  [10, change("SETID", newPlace)],
  [6, change("CREATECONSUMER", (make) => [consumer(make)])],
  [6, change("DELCONSUMER", (make) => [consumer(make)])],
  [4, change("DESTROY", () => [])],
  [80, xreadgroup],
  [40, xack],
  [40, xpending],
  [50, xclaim],
  [30, xautoclaim],
  [15, xinfo("STREAM")],
  [15, xinfo("GROUPS")],
  [12, xinfo("CONSUMERS")],
];
