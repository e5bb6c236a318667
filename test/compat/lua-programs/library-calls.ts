// How random programs call each function of Lua's libraries, in the notation of grammar.ts. A test fails if the server has a function that is missing here.
import { splitForms } from "./grammar";

export interface LibraryCall {
  /** As the server names it, such as "string.rep". */
  readonly name: string;
  readonly code: string;
}

const each = (library: string, names: string, parameters: string): string =>
  names.replace(/\w+/g, `${library}.$&(${parameters.replaceAll("$", "$$$$")}) ¦`).slice(0, -1);

/** By the kind of the first result. */
const CALLS = {
  number: `
    ${each("math", "abs acos asin atan ceil cos cosh deg exp floor frexp log log10 modf rad sin sinh sqrt tan tanh", "$number")}
    ${each("math", "atan2 fmod mod pow max min", "$number, $number")}
    math.ldexp($number, $small) ¦ math.random() ¦ math.random($byte) ¦ math.random(narrow($small), narrow($number))
    ${each("bit", "bnot bswap tobit", "$number")}
    ${each("bit", "band bor bxor", "$number, $number, $number")}
    ${each("bit", "lshift rshift arshift rol ror", "$number, $byte")}
    string.len($string) ¦ string.byte($string, $small, $small) ¦ table.getn($list) ¦ table.maxn($table) ¦ struct.size($layout)
    tonumber($scalar) ¦ tonumber($string, 16) ¦ tonumber($number, $byte) ¦ select('#', $values)`,
  string: `
    ${each("string", "lower upper reverse", "$string")}
    string.char($byte, $byte) ¦ string.sub($string, $number, $small) ¦ string.rep($string, $$small) ¦ string.format($$formatted)
    string.gsub($string, $pattern, $replacement) ¦ string.gsub($string, $pattern, $replacement, $small)
    table.concat($list) ¦ table.concat($list, $string, $small, $small) ¦ tostring($$stored) ¦ tostring(setmetatable({}, shared)) ¦ type($value)
    bit.tohex($number) ¦ bit.tohex($number, $$small) ¦ redis.sha1hex($scalar) ¦ cjson.encode($value) ¦ cmsgpack.pack($values)
    struct.pack($layout, $number, $number, $scalar)`,
  other: `
    assert($values) ¦ pcall(error, $value, $small) ¦ select($small, $values) ¦ unpack($list) ¦ unpack($table, $small, $small)
    pcall($function, $$stored) ¦ xpcall($function, padded($function)) ¦ next($table) ¦ next($table, $$key) ¦ pairs($table) ¦ ipairs($table)
    rawequal($value, $value) ¦ rawget($table, $$key) ¦ rawget($$library, $$key) ¦ rawset($table, $$key, $$stored) ¦ rawset($$library, $$key, 1)
    getmetatable($value) ¦ setmetatable($$newRecord, $metatable) ¦ setmetatable($$library, $$metatable) ¦ loadstring($code, $string) ¦ pcall(load, pieces($code, $$code))
    collectgarbage('count') > 0 ¦ collectgarbage('step', 0) ~= nil ¦ gcinfo() > 0 ¦ os.clock() >= 0 ¦ #string.dump(function() end) > 0
    string.find($string, $pattern, $small) ¦ string.find($string, $string, $small, true) ¦ string.match($string, $pattern, $small)
    string.gmatch($string, $pattern)() ¦ string.gfind($string, $pattern)() ¦ math.randomseed($byte)
    table.insert($list, $$stored) ¦ table.insert($list, $$small, $$stored) ¦ table.remove($list) ¦ table.remove($list, $small) ¦ table.sort($list, $order)
    table.foreach($table, $function) ¦ table.foreachi($list, $function) ¦ pcall(table.setn, $list, $small)
    table.insert($$library, 1) ¦ table.remove($$library) ¦ table.sort($$library) ¦ table.concat($$library) ¦ table.maxn($$library)
    coroutine.create($generator) ¦ coroutine.resume($coroutine, $$stored) ¦ coroutine.status($coroutine) ¦ coroutine.wrap($generator)($$stored)
    coroutine.running() ¦ pcall(coroutine.yield, $$stored)
    cjson.decode($json) ¦ cjson.new().encode($value) ¦ configured('encode_sparse_array', $setting, $small, $small) ¦ configured('encode_max_depth', $small)
    configured('decode_max_depth', $small) ¦ configured('encode_number_precision', $small) ¦ configured('encode_keep_buffer', $setting)
    configured('encode_invalid_numbers', $setting) ¦ configured('decode_invalid_numbers', $setting) ¦ configured('decode_array_with_array_mt', $setting)
    json.encode($value) ¦ json.encode($newRecord) ¦ json.decode($json) ¦ json.encode(json.decode($json))
    cmsgpack.unpack($packed) ¦ cmsgpack.unpack_one($packed, $small) ¦ cmsgpack.unpack_limit($packed, $small, $$small) ¦ cmsgpack.unpack_limit($packed, $$small, $small)
    struct.unpack(sized($$layout), ($string):rep(4), $small) ¦ struct.unpack(sized($layout), struct.pack('>ddd', $number, $number, $number))
    redis.call($$command) ¦ redis.pcall($$command) ¦ redis.error_reply($string) ¦ redis.status_reply($string) ¦ redis.setresp(whole($small)) ¦ redis.acl_check_cmd($$command)
    redis.acl_check_cmd('ECHO', $value)
    redis.log(redis.LOG_DEBUG, $values) ¦ redis.log($small) ¦ redis.set_repl($small) ¦ redis.replicate_commands() ¦ redis.breakpoint() ¦ redis.debug($value)`,
};

function nameOf(code: string): string {
  const [, setting] = /^configured\('(\w+)/.exec(code) ?? [];
  if (setting !== undefined) return `cjson.${setting}`;
  // These functions always fail, or must not meet a handler of xpcall.
  return (/pcall\(([a-z.]+),/.exec(code) ?? /([\w.]+)\(/.exec(code))![1]!;
}

export const LIBRARY_CALLS: ReadonlyMap<string, readonly LibraryCall[]> = new Map(
  Object.entries(CALLS).map(([kind, text]) => [
    kind,
    splitForms(text).map((code) => ({ name: nameOf(code), code })),
  ]),
);
