// Makes random Lua programs from the forms of grammar.ts and library-calls.ts.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { GRAMMAR } from "./grammar";
import { LIBRARY_CALLS } from "./library-calls";

export interface Program {
  /** Each runs in its own `pcall`, so any of them can be left out. */
  readonly statements: readonly string[];
  /** Returns the reply, or fails. */
  readonly ending: string;
  readonly form: "script" | "function";
  readonly protocol: 2 | 3;
}

/** The key in which a program stores all that it has noted, one line for each call of `note`. */
export const NOTES_KEY = "notes";
/** Begins the note of a library function that has returned. */
export const CALL_MARK = "called ";

/** `shown` describes any values, with their types. Its loop rests on no function under test, apart from `next`. */
export const DESCRIBING = String.raw`
  local function describe(value, depth)
    local kind = type(value)
    if kind == 'number' then return value ~= value and 'nan' or string.format('%.17g', value) end
    if kind == 'string' then return '"' .. value:gsub('[%c\128-\255]', function(byte) return '\\' .. byte:byte() end) .. '"' end
    if kind == 'boolean' then return tostring(value) end
    if kind ~= 'table' or depth == 5 then return kind end
    local parts = {}
    for key, element in next, value do parts[#parts + 1] = describe(key, depth + 1) .. '=' .. describe(element, depth + 1) end
    table.sort(parts)
    return '{' .. table.concat(parts, ',') .. '}'
  end
  local function shown(...)
    local values = {...}
    for at = 1, select('#', ...) do values[at] = describe(values[at], 0) end
    return table.concat(values, ' ')
  end`.replaceAll("\n", " ");

/**
 * The sign of a NaN from the C library depends on its version, so `signless` replaces that NaN.
 * `narrow`, `whole`, `sized` and `padded` avoid the differences "wide-random-ranges", "wrong-calls-in-lua" and "handlers-of-xpcall".
 */
const PRELUDE = String.raw`${DESCRIBING}
  local notes, fuel, json = {}, 0, cjson.new()
  local function note(...) notes[#notes + 1] = shown(...) end
  local function called(name, ...) notes[#notes + 1] = '${CALL_MARK}' .. name .. ' ' .. shown(...) end
  local function spend() fuel = fuel - 1 if fuel < 0 then error('no fuel') end end
  local function try(statement) fuel = 20 note(pcall(statement)) fuel = 0 end
  local function cut(value)
    local kind = type(value)
    if kind == 'string' then return value:sub(1, 24) end
    if kind == 'number' or kind == 'boolean' or kind == 'nil' then return value end
    return kind
  end
  local function oneLine(value) return type(value) == 'string' and value:gsub('[\r\n]', '_') or cut(value) end
  local function oneLineReply(reply) return type(reply) == 'table' and reply or oneLine(reply) end
  local function narrow(value) local number = tonumber(value) if number and not (math.abs(number) < 1e9) then return 1e9 end return value end
  local function whole(value) return value == 2.5 and 2 or value end
  local function sized(layout) return type(layout) == 'string' and layout:gsub('([fd].*)c0', '%1c2') or layout end
  local function padded(handler)
    if not pcall(string.dump, handler) then return handler end
    local function below(depth, message) if depth == 0 then return (handler(message)) end return (below(depth - 1, message)) end
    return function(message) return (below(8, message)) end
  end
  local function signless(value) return value ~= value and 0/0 or value end
  local function pieces(...) local all = {...} return function() return table.remove(all, 1) end end
  local function configured(name, ...) return json[name](...) end
  local n1, n2, s1, s2, list1, list2, record1 = 3, -2.5, 'tea for 2', '10', {5, 3, 8}, {'x', 'y'}, {a = 1, tea = 'cup'}
  local f1 = function() n2 = 1 return 4, 'more' end
  local co1 = coroutine.create(function(...) note(...) note(coroutine.yield(1)) end)
  local shared = {__index = function(_, key) return cut(key) end, __call = function(_, value) return value end, __tostring = function() return 'object' end,
    __add = function() return 11 end, __unm = function() return 12 end, __concat = function() return 'joined' end, __lt = function(a, b) return #a < #b end}
  math.randomseed(1)`.replaceAll(/\n */g, " ");

/** The difference "one-redis-table". */
const ONLY_FOR_SCRIPTS = /redis\.(breakpoint|debug|replicate_commands)/;
const STATEMENTS = 40;
const DEPTH = 4;
const ODD_CHANCE = 0.03;
const CALL_CHANCE = 0.25;
const ALL_CALLS = [...LIBRARY_CALLS.values()].flat();

export class ProgramMaker {
  /** Forms that match `leftOut` are not used. */
  constructor(
    private readonly random: SeededRandom,
    private readonly leftOut?: RegExp,
  ) {}

  program(): Program {
    const { random } = this;
    // A program has only one reply, so many have nothing else.
    const length = random.chance(0.4) ? 0 : random.below(STATEMENTS);
    const statements = Array.from({ length }, () => this.make("statement", DEPTH));
    const ending = this.make("ending", DEPTH + 1);
    const mayBeFunction = !ONLY_FOR_SCRIPTS.test(statements.join() + ending);
    return {
      statements,
      ending,
      form: mayBeFunction && random.chance(0.25) ? "function" : "script",
      protocol: random.pick([2, 3]),
    };
  }

  private make(kind: string, depth: number): string {
    const { random } = this;
    if (kind === "call") {
      const { name, code } = this.pick(ALL_CALLS, (call) => call.code);
      return `called('${name}', ${this.fill(code, depth)})`;
    }
    const calls = LIBRARY_CALLS.get(kind);
    if (calls !== undefined && depth > 0 && random.chance(CALL_CHANCE))
      return `signless(${this.fill(this.pick(calls, (call) => call.code).code, depth)})`;
    const { simple, all } = GRAMMAR.get(kind)!;
    return this.fill(this.pick(depth > 0 ? all : simple, String), depth);
  }

  private pick<T>(choices: readonly T[], codeOf: (choice: T) => string): T {
    for (;;) {
      const choice = this.random.pick(choices);
      if (this.leftOut?.test(codeOf(choice)) !== true) return choice;
    }
  }

  private fill(form: string, depth: number): string {
    return form.replace(/(\$\$?)([a-z]\w*)/g, (_, mark: string, kind: string) =>
      mark === "$" && this.random.chance(ODD_CHANCE)
        ? `(${this.make("odd", 0)})`
        : this.make(kind, depth - 1),
    );
  }
}

/** The commands that run the program on an empty database. The last two return its reply and its notes. */
export function commandsOf({ statements, ending, form }: Program): string[][] {
  const body = [
    PRELUDE,
    ...statements.map((statement) => `try(function() ${statement} end)`),
    `note(n1, n2, s1, s2, list1, list2, record1) redis.call('SET', '${NOTES_KEY}', table.concat(notes, '\\n'))`,
    ending,
  ].join("\n");
  const words = ["1", "key", "one 1", "22"];
  const run =
    form === "script"
      ? [["EVAL", `local keys, args = KEYS, ARGV ${body}`, ...words]]
      : [
          [
            "FUNCTION",
            "LOAD",
            "REPLACE",
            `#!lua name=made\nredis.register_function('made', function(keys, args) ${body}\nend)`,
          ],
          ["FCALL", "made", ...words],
        ];
  return [
    ["DEL", NOTES_KEY, "key", "count", "list", "hash", "set", "zset", "stream"],
    ["RPUSH", "list", "a"],
    ...run,
    ["GET", NOTES_KEY],
  ];
}
