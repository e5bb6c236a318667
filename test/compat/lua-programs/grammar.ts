// The grammar of random Lua programs: one form on each line. `$kind` stands for a form of that kind, or now and then for an `odd` value.
// `$$kind` is never odd. The forms before a line of dashes are the simple ones, with which a deep expression ends.
//
// A program must end soon, and its result must not depend on addresses. So every loop and function calls `spend`, which fails after a while.
// A value passes through `cut` before it is stored or becomes a key. That shortens a string, and replaces a table by the word "table".
const raw = String.raw;

const FORMS = {
  odd: raw`nil ¦ true ¦ false ¦ 0 ¦ -1 ¦ 2.5 ¦ 2^31 ¦ 2^53 ¦ -2^63 ¦ 1/0 ¦ '' ¦ '12' ¦ ' 0x1F ' ¦ 'tea' ¦ 'a\0b' ¦ {} ¦ {1, 'a'} ¦ type ¦ cjson.null`,
  small: raw`0 ¦ 1 ¦ 1 ¦ 2 ¦ 2 ¦ 3 ¦ 4 ¦ 7 ¦ -1 ¦ -2 ¦ -5 ¦ 1.5 ¦ '2'`,
  byte: raw`0 ¦ 10 ¦ 13 ¦ 32 ¦ 48 ¦ 65 ¦ 97 ¦ 127 ¦ 128 ¦ 255`,
  number: raw`n1 ¦ n2 ¦ n1 ¦ n2 ¦ $$small ¦ $$byte ¦ $$edge
    ---
    ($number + $number) ¦ ($number - $number) ¦ ($number * $number) ¦ ($number / $number) ¦ ($number % $number) ¦ signless($number ^ $small)
    (- $number) ¦ #$string ¦ #$list ¦ ($condition and $number or $number) ¦ f1($$stored, $$stored) ¦ ($object + $number) ¦ (- $object)`,
  edge: raw`0.1 ¦ -0.5 ¦ 1e-7 ¦ 256 ¦ 65535 ¦ 65536 ¦ -32769 ¦ 2^31 ¦ (-2^31) ¦ (2^32 - 1) ¦ 2^32 ¦ 1700000000123 ¦ 1e14 ¦ 1e15 ¦ 1e17 ¦ 2^53 ¦ 2^63
    (-2^63) ¦ 2^64 ¦ 1e21 ¦ 1e100 ¦ 1e308 ¦ 5e-324 ¦ 123456.789 ¦ (1/3) ¦ math.huge ¦ (-math.huge) ¦ math.pi ¦ 0x7f`,
  string: raw`s1 ¦ s2 ¦ s1 ¦ s2 ¦ args[1] ¦ keys[1] ¦ ('') ¦ ('a') ¦ ('tea cup') ¦ ('Tea, 2 Cups!') ¦ ('12') ¦ ('-7.5e1') ¦ ('a=1,b=22') ¦ ('(a(b))c')
    ('a\0b') ¦ ('\r\nx y\r\n') ¦ ('\200\255') ¦ ('"\\/\t') ¦ ('caf\195\169') ¦ ([[a%b]]) ¦ ('-MINE text') ¦ ('ERR text')
    ---
    ($string .. $string) ¦ ($string .. $number) ¦ ($object .. $string) ¦ ($string):sub($small, $small) ¦ ($string):upper() ¦ ($string):rep($$small)
    (($string):match($pattern) or '') ¦ (($string):gsub($pattern, $replacement)) ¦ ($condition and $string or $string)`,
  condition: raw`true ¦ false ¦ n1 < n2 ¦ s1 < s2
    ---
    $number < $number ¦ $number >= $number ¦ $string <= $string ¦ $value == $value ¦ $value ~= $value ¦ (not $value) ¦ $object < $object
    ($condition and $condition) ¦ ($condition or $condition) ¦ ($string):find($pattern)`,
  scalar: raw`$number ¦ $string ¦ $number ¦ $string ¦ ($condition) ¦ nil
    ---
    $number ¦ $string ¦ list1[$small] ¦ record1[$$key] ¦ ($object).tea ¦ ($object)($$stored)`,
  stored: raw`cut($scalar)`,
  key: raw`'a' ¦ 'b' ¦ 'tea' ¦ 'n' ¦ 'ok' ¦ 'err' ¦ '1' ¦ 1 ¦ 2 ¦ 3 ¦ 5 ¦ 0 ¦ 1.5 ¦ true`,
  list: raw`list1 ¦ list2 ¦ list1 ¦ list2 ¦ args ¦ ($$newList)`,
  newList: raw`{} ¦ {3, 1, 2} ¦ {'b', 'c', 'a', 'B'} ¦ {1, nil, 3}
    ---
    {$$stored} ¦ {$$stored, $$stored, $$stored} ¦ {$number + 0, $number + 0, $number + 0, 7} ¦ {$$newList, $$newRecord} ¦ {($string):byte(1, 9)}`,
  record: raw`record1 ¦ record1 ¦ ($$newRecord)`,
  newRecord: raw`{a = 1} ¦ {a = 'x', b = false, tea = 2.5}
    ---
    {[$$key] = $$stored} ¦ {$$stored, [$$key] = $$stored, [$$key] = $$stored} ¦ {a = $$newList, b = $$newRecord}`,
  library: raw`string ¦ math ¦ redis ¦ cjson ¦ bit ¦ _G`,
  table: raw`$$list ¦ $$record ¦ $$list ¦ $$record ¦ $$object`,
  value: raw`$scalar ¦ $scalar ¦ $$table`,
  values: raw`$value ¦ $value, $value ¦ $value, nil, $value ¦ unpack($list)`,
  object: raw`setmetatable({}, shared)
    ---
    setmetatable($$newList, shared) ¦ setmetatable($$newRecord, $$metatable)`,
  metatable: raw`shared ¦ {__index = record1} ¦ {__index = string} ¦ {__newindex = list2} ¦ {__metatable = 'mine'} ¦ {__index = {ok = 'inherited', 5}}
    ---
    {__index = $$function} ¦ {__call = $$function} ¦ {__newindex = $$function} ¦ {__len = $$function, __concat = $$function}`,
  function: raw`f1 ¦ f1 ¦ string.len ¦ math.floor ¦ type ¦ error
    ---
    function(a, b) spend() local s1, n1 = cut(a), cut(b) return $$stored end
    function(...) spend() $$block return select('#', ...), $$stored end
    function(a) spend() note(a) $$block end
    function() spend() $$failure end`,
  failure: raw`error('plain') ¦ error() ¦ local t = nil t.x = 1 ¦ absent() ¦ absent = 1 ¦ string.absent = 1 ¦ redis.call('INCR', 'list') ¦ redis.call('NOSUCH')
    ---
    error($value) ¦ error($string, $small) ¦ error({err = $$stored}) ¦ error(redis.error_reply($string)) ¦ assert(false, $scalar) ¦ assert(nil)
    error(redis.pcall($$command)) ¦ error($$newRecord) ¦ local t = $$library t[$$key] = 1`,
  generator: raw`function(a) spend() note(a, coroutine.yield(1, 2)) return 3 end
    ---
    function(...) spend() note(...) $$block note(coroutine.yield($$stored)) $$block return $$stored end
    function() spend() coroutine.yield(redis.pcall($$command)) $$failure end
    function() spend() note(pcall(coroutine.yield, 1)) end`,
  coroutine: raw`co1 ¦ co1 ¦ coroutine.create($$generator)`,
  order: raw`nil ¦ function(a, b) spend() return a > b end ¦ function(a, b) spend() return tostring(cut(a)) < tostring(cut(b)) end ¦ rawequal
    function() spend() return true end`,
  code: raw`'return 1 + ...' ¦ 'return +' ¦ 'error("inner")' ¦ 'x = 1' ¦ 'return redis.call("ECHO", 1)' ¦ 'return "\\q' ¦ '' ¦ 'goto a' ¦ '#!lua'
    ---
    string.format('return %q', $string) ¦ 'return ' .. $number`,
  pattern: raw`'$$piece' ¦ '$$piece$$piece' ¦ '$$piece$$piece$$piece' ¦ '($$piece)$$piece' ¦ '^$$piece($$piece)' ¦ '($$piece)($$piece)$'`,
  piece: raw`a ¦ t ¦ . ¦ .- ¦ .* ¦ %a+ ¦ %d* ¦ %s ¦ %w+ ¦ %p? ¦ %u ¦ %S+ ¦ %z ¦ [a-e] ¦ [^,]+ ¦ [%d.] ¦ () ¦ %1 ¦ %b() ¦ %f[%w] ¦ = ¦ % ¦ [ ¦ (`,
  replacement: raw`'' ¦ '<%0>' ¦ '%1%1' ¦ '%2' ¦ '%%' ¦ '%' ¦ 7 ¦ string.upper ¦ $$record ¦ $$function`,
  formatted: raw`'%d', $number ¦ '%5s|%-5s', $string, $scalar ¦ '%.3f %g', $number, $number ¦ '%q', $string ¦ '%x %o %X', $number, $byte, $number
    '%c%%', $byte ¦ '%+08.2e %i', $number, $number ¦ '%.14g %.17g', $number, $number ¦ '%.2s %u', $string, $number ¦ $string, $scalar`,
  json: raw`'$$jsonValue' ¦ '$$jsonValue' ¦ ' $$jsonValue\n' ¦ ('$$jsonValue'):sub(1, -2) ¦ cjson.encode($value)`,
  jsonValue: raw`1 ¦ -0 ¦ 2.5e3 ¦ 1E400 ¦ 9007199254740993 ¦ null ¦ true ¦ false ¦ "" ¦ "a\\n\\u00e9" ¦ "\\ud83d\\ude00" ¦ "\\u0000[" ¦ [] ¦ {} ¦ 0x1 ¦ nan
    ---
    [$$jsonValue] ¦ [$$jsonValue, $$jsonValue,$$jsonValue] ¦ {"a":$$jsonValue} ¦ {"b" : $$jsonValue, "1":$$jsonValue}`,
  setting: raw`nil ¦ true ¦ false ¦ 'on' ¦ 'off' ¦ 'null' ¦ 1 ¦ 3`,
  packed: raw`cmsgpack.pack($values) ¦ cmsgpack.pack($values) ¦ cmsgpack.pack($values):sub(1, -2) ¦ string.char($$tag, $$byte, $$tag, $$byte, $$byte)`,
  // `tag` and `endian` avoid the difference "more-binary-formats".
  tag: raw`0x81 ¦ 0x92 ¦ 0xa1 ¦ 0xc0 ¦ 0xc1 ¦ 0xc3 ¦ 0xc7 ¦ 0xca ¦ 0xcc ¦ 0xcd ¦ 0xce ¦ 0xd0 ¦ 0xd1 ¦ 0xd2 ¦ 0xd9 ¦ 0xda ¦ 0xdc ¦ 0xde ¦ 0xff`,
  layout: raw`'$$endian$$field' ¦ '$$endian$$field$$field' ¦ '$$endian$$field $$endian$$field$$field'`,
  endian: raw`< ¦ > ¦ < ¦ > ¦ < ¦ !< ¦ !4> ¦ !2`,
  field: raw`b ¦ B ¦ h ¦ H ¦ i ¦ I ¦ l ¦ L ¦ T ¦ i1 ¦ I3 ¦ i6 ¦ I8 ¦ f ¦ d ¦ x ¦ s ¦ c ¦ c0 ¦ c2`,
  // Each has a reply in a fixed order. Only one field or member of a hash or set is ever used.
  command: raw`'GET', keys[1] ¦ 'GET', 'none' ¦ 'SET', keys[1], $scalar ¦ 'SET', keys[1], $string, 'NX', 'GET' ¦ 'MGET', keys[1], 'none', 'list' ¦ 'ECHO', $number
    'INCRBY', 'count', $number ¦ 'incr', 'count' ¦ 'APPEND', keys[1], $number ¦ 'TYPE', keys[1] ¦ 'PING' ¦ 'DEL', keys[1], 'zset' ¦ 'EXPIRE', 'none', $number
    'RPUSH', 'list', $scalar, $string ¦ 'LRANGE', 'list', $small, $small ¦ 'LPOP', 'list', $small ¦ 'LPOP', 'none', 2 ¦ 'LMPOP', 1, 'list', 'LEFT'
    'HSET', 'hash', 'f', $scalar ¦ 'HGETALL', 'hash' ¦ 'HMGET', 'hash', 'f', 'g' ¦ 'HRANDFIELD', 'hash', 1, 'WITHVALUES' ¦ 'HSCAN', 'hash', 0
    'SADD', 'set', 'm' ¦ 'SMEMBERS', 'set' ¦ 'SMISMEMBER', 'set', 'm', 'n' ¦ 'SPOP', 'set', 1 ¦ 'SINTER', 'set', 'none'
    'ZADD', 'zset', $byte, $string ¦ 'ZINCRBY', 'zset', $small, 'a' ¦ 'ZRANGE', 'zset', 0, -1, 'WITHSCORES' ¦ 'ZMSCORE', 'zset', 'a', 'none' ¦ 'ZPOPMIN', 'zset'
    'XADD', 'stream', '7-*', 'f', $string ¦ 'XRANGE', 'stream', '-', '+' ¦ 'XREAD', 'STREAMS', 'stream', $byte ¦ 'LCS', keys[1], keys[1], 'IDX'
    'CONFIG', 'GET', 'port' ¦ 'MULTI' ¦ 'SUBSCRIBE', 'a' ¦ 'PUBLISH', 'a', $string ¦ 'OBJECT', 'NOSUCH' ¦ 'GET' ¦ 'NOSUCH', $string ¦ 'SELECT', 16`,
  reply: raw`$value ¦ $value ¦ $number ¦ ($condition)
    ---
    {$$reply, $$reply} ¦ {$$reply, {$$reply}, $$reply} ¦ {ok = $scalar} ¦ {err = $scalar} ¦ {double = $number} ¦ {big_number = '-123456789012345678901'} ¦ {big_number = 1}
    {map = {[$$key] = $$reply}} ¦ {set = {[$$key] = $value}} ¦ {verbatim_string = {format = $string, string = $string}} ¦ {map = $record} ¦ {set = $list}
    {$$tagged, $$tagged, $$reply} ¦ redis.call($$command) ¦ redis.pcall($$command) ¦ redis.error_reply($string) ¦ redis.status_reply($string) ¦ cjson.decode($json)`,
  tagged: raw`ok = 'fine' ¦ err = 'MINE text' ¦ double = 1.5 ¦ big_number = '12' ¦ map = {a = 1} ¦ set = {a = true} ¦ verbatim_string = {format = 'txt', string = 'a'}`,
  ending: raw`return $$reply ¦ return $$reply ¦ return $$reply ¦ redis.setresp(3) return $$reply ¦ return $$reply, 2 ¦ $$uncaught ¦ return`,
  // These avoid the differences "line-breaks-in-errors" and "uncaught-tables".
  uncaught: raw`error(oneLine($scalar)) ¦ error(oneLine($string), $small) ¦ error({err = oneLine($scalar)}) ¦ error(redis.error_reply(oneLine($string)))
    error($$newList) ¦ error(oneLineReply(redis.pcall($$command))) ¦ assert(false, oneLine($scalar)) ¦ absent() ¦ absent = 1`,
  block: raw`$$statement;
    ---
    $$statement; ¦ $$statement; $$statement; ¦ local n1, s1 = cut($number), cut($string); $$statement; $$statement;`,
  statement: raw`note($values) ¦ n1 = cut($number) ¦ n2, s2 = cut($number), cut($string) ¦ s1 = cut($string) ¦ $$call
    ---
    $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call ¦ $$call
    list1[#list1 + 1] = $$stored ¦ list2[$$small] = $$stored ¦ record1[$$key] = $$stored ¦ local t = $$table t[$$key] = $$stored ¦ list1 = $$newList ¦ record1 = $$newRecord
    f1 = $$function ¦ co1 = coroutine.create($$generator) ¦ note(coroutine.resume(co1, $$stored)) ¦ note(coroutine.wrap($$generator)($$stored))
    if $condition then $$block else $$block end ¦ if $condition then $$failure end
    for n1 = $small, $small do spend() $$block end ¦ for n2 = $number, $number, $small do spend() note(n2) end
    for key, value in pairs($table) do spend() note(key, value) $$block end ¦ for n1, value in ipairs($list) do spend() local s1 = cut(value) $$block end
    for key in pairs(record1) do spend() record1[key] = nil end ¦ for key, value in next, $table do spend() note(key, value) end
    for s1, s2 in ($string):gmatch($pattern) do spend() note(s1, s2) $$block end ¦ for n1 in coroutine.wrap($$generator) do spend() note(n1) end
    while $condition do spend() $$block if $condition then break end end ¦ repeat spend() local n2 = $number $$block until $condition
    do local made = {} for i = 1, 3 do local n1 = i made[i] = function() spend() n1 = n1 + i return $number end end note(made[1](), made[3](), made[1]()) end
    note(pcall(function() $$block end)) ¦ note(xpcall(function() $$block $$failure end, padded($$function)))
    note(redis.call($$command)) ¦ note(redis.pcall($$command)) ¦ note(pcall(redis.call, $$command)) ¦ redis.setresp(3) ¦ note(loadstring($code)(2))`,
};

export interface Forms {
  readonly simple: readonly string[];
  readonly all: readonly string[];
}

/** Forms are separated by ¦ or by the end of a line. */
export const splitForms = (text: string): string[] => text.trim().split(/\s*[¦\n]\s*/);

export const GRAMMAR: ReadonlyMap<string, Forms> = new Map(
  Object.entries(FORMS).map(([kind, text]) => {
    const [simple, ...rest] = text.split("---").map(splitForms);
    return [kind, { simple: simple!, all: [...simple!, ...rest.flat()] }];
  }),
);
