// Expresses the stream commands that only Redis 8 has by those of Basalt. Their effects depend on the consumer groups, so most
// of them become scripts. A mode says what a deletion does about the groups:
//
//   KEEPREF   nothing, as in XDEL        DELREF   acknowledges the entry in all groups
//   ACKED     deletes the entry only if every group has read and acknowledged it
import { NO_CONSUMER } from "../../../formats/rdb/index";
import { separateList, wordAt } from "./command-options";
import type { Command } from "./command-options";

const MODES = new Set(["KEEPREF", "DELREF", "ACKED"]);

/** ARGV[1] is the mode. */
const GROUPS = `
local key, mode, groups = KEYS[1], ARGV[1], {}
if redis.call('EXISTS', key) == 0 then return end
for _, facts in ipairs(redis.call('XINFO', 'GROUPS', key)) do
  local group = {}
  for at = 1, #facts, 2 do group[facts[at]] = facts[at + 1] end
  groups[#groups + 1] = group
end
local function isUnread(id)
  for _, group in ipairs(groups) do
    if #redis.call('XRANGE', key, '(' .. group['last-delivered-id'], id, 'COUNT', 1) > 0 then return true end
  end
end
local function release(id)
  if mode == 'ACKED' and isUnread(id) then return false end
  for _, group in ipairs(groups) do
    if mode == 'DELREF' then redis.call('XACK', key, group.name, id) end
    if mode == 'ACKED' and #redis.call('XPENDING', key, group.name, id, id, 1) > 0 then return false end
  end
  return true
end`;

/** mode, ids … */
const DELETE = `${GROUPS}
for at = 2, #ARGV do
  if release(ARGV[at]) then redis.call('XDEL', key, ARGV[at]) end
end`;

/** mode, group, ids … */
const ACKNOWLEDGE_AND_DELETE = `${GROUPS}
for at = 3, #ARGV do
  if redis.call('XACK', key, ARGV[2], ARGV[at]) == 1 and release(ARGV[at]) then redis.call('XDEL', key, ARGV[at]) end
end`;

/** mode, the length to keep, the end of the range to trim. Unlike XDEL, XTRIM leaves no gap that makes the groups' lag unknown. */
const TRIM = `${GROUPS}
local length, from, hasKept = redis.call('XLEN', key), '-', false
while length > tonumber(ARGV[2]) do
  local entry = redis.call('XRANGE', key, from, ARGV[3], 'COUNT', 1)[1]
  if not entry or (mode == 'ACKED' and isUnread(entry[1])) then return end
  if release(entry[1]) then
    length = length - 1
    if hasKept then redis.call('XDEL', key, entry[1]) else redis.call('XTRIM', key, 'MAXLEN', length) end
  else
    hasKept = true
  end
  from = '(' .. entry[1]
end`;

/** group, the new owner, the new count or SILENT or FAIL, FORCE or nothing, ids … XCLAIM would drop a deleted entry. */
const RELEASE = `
local key, group, rule = KEYS[1], ARGV[1], ARGV[3]
for at = 5, #ARGV do
  local id = ARGV[at]
  local pending = redis.call('XPENDING', key, group, id, id, 1)[1]
  if (pending or ARGV[4] == 'FORCE') and #redis.call('XRANGE', key, id, id) > 0 then
    local count = pending and pending[4] or 0
    if rule == 'SILENT' then count = math.max(0, count - 1) end
    count = tonumber(rule) and rule or count > 2^62 and '9223372036854775807' or string.format('%.0f', count)
    redis.call('XCLAIM', key, group, ARGV[2], 0, id, 'TIME', 0, 'RETRYCOUNT', count, 'FORCE', 'JUSTID')
  end
end`;

/** Undefined if the command is of another kind. Calls `leaveOutProducers` if it concerns the ids that producers give to entries. */
export function streamCommands(
  name: string,
  words: Command,
  leaveOutProducers: () => void,
): Command[] | undefined {
  const [, key = "", group = ""] = words;
  switch (name) {
    case "XADD":
    case "XTRIM":
      return addOrTrim(name, words, leaveOutProducers);
    case "XDELEX": {
      const { options, ids } = idsIn(words, 2);
      const mode = wordAt(options, 0) || "KEEPREF";
      return [mode === "KEEPREF" ? ["XDEL", key, ...ids] : ["EVAL", DELETE, "1", key, mode, ...ids]];
    }
    case "XACKDEL": {
      const { options, ids } = idsIn(words, 3);
      return [["EVAL", ACKNOWLEDGE_AND_DELETE, "1", key, wordAt(options, 0) || "KEEPREF", group, ...ids]];
    }
    case "XNACK": {
      const { options, ids } = idsIn(words, 3);
      const capitals = options.map((word) => word.toUpperCase());
      const force = capitals.includes("FORCE") ? "FORCE" : "";
      return [["EVAL", RELEASE, "1", key, group, NO_CONSUMER, countRule(capitals), force, ...ids]];
    }
    case "XCFGSET":
    case "XIDMPRECORD":
      leaveOutProducers();
      return [];
    default:
      return undefined;
  }
}

function countRule(options: Command): string {
  const at = options.indexOf("RETRYCOUNT");
  if (at < 0 && !options.includes("FATAL")) return options.includes("SILENT") ? "SILENT" : "FAIL";
  return at < 0 ? "9223372036854775807" : (options[at + 1] ?? "");
}

function idsIn(words: Command, from: number): { readonly options: Command; readonly ids: Command } {
  const { options, items } = separateList(words, from, "IDS");
  return { options, ids: items.map(wholeId) };
}

/** In a range, "5" would stand for all entries of that millisecond. */
function wholeId(id: string): string {
  return id.includes("-") ? id : `${id}-0`;
}

function addOrTrim(name: string, words: Command, leaveOutProducers: () => void): Command[] {
  const key = words[1] ?? "";
  const flags: string[] = [];
  let [mode, hasProducer, at] = ["KEEPREF", false, 2];
  let trim: Command = [];
  for (; ; at++) {
    const option = wordAt(words, at);
    if (MODES.has(option)) mode = option;
    else if (option === "NOMKSTREAM") flags.push(option);
    // A server has replaced `~` by the exact result, and its replicas ignore the limit.
    else if (option === "LIMIT") at++;
    else if (option === "MAXLEN" || option === "MINID") {
      if (words[at + 1] === "=" || words[at + 1] === "~") at++;
      trim = [option, words[++at] ?? ""];
    } else if (option === "IDMP" || option === "IDMPAUTO") {
      hasProducer = true;
      at += option === "IDMP" ? 2 : 1;
    } else break;
  }
  if (hasProducer) leaveOutProducers();
  // Redis also passes on a duplicate that it has not added. That one has got no id.
  if (hasProducer && words[at] === "*") return [];
  if (mode === "KEEPREF" || trim.length === 0) return [[name, key, ...flags, ...trim, ...words.slice(at)]];
  const adding = name === "XADD" ? [[name, key, ...flags, ...words.slice(at)]] : [];
  const [strategy, threshold = ""] = trim;
  if (strategy === "MAXLEN") return [...adding, ["EVAL", TRIM, "1", key, mode, threshold, "+"]];
  const lowest = wholeId(threshold);
  return /^0+-0+$/.test(lowest) ? adding : [...adding, ["EVAL", TRIM, "1", key, mode, "0", `(${lowest}`]];
}
