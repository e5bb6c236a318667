import { RedisNode } from "../redis-node";

/** The loop gives up after 100 steps, so that a fault fails the test instead of hanging it. */
function visited(iterator: string): unknown {
  const code = `local seen = {}
    for key, value in ${iterator} do
      seen[#seen + 1] = key .. '=' .. (type(value) == 'function' and 'function' or value)
      if #seen == 100 then break end
    end
    table.sort(seen)
    return table.concat(seen, ' ')`;
  return new RedisNode().connect().call("EVAL", code, 0);
}

test.each([
  ["pairs({'tea', 'cup'})", "1=tea 2=cup"],
  ["pairs({tea = 250, cup = 900, 'spoon'})", "1=spoon cup=900 tea=250"],
  ["pairs({})", ""],
  ['pairs(cjson.decode(\'{"a":1,"b":2}\'))', "a=1 b=2"],
  ["pairs(os)", "clock=function"],
  ["next, {tea = 250, cup = 900}", "cup=900 tea=250"],
  ["ipairs({'tea', 'cup', nil, 'spoon'})", "1=tea 2=cup"],
])("a loop over %s visits each entry once, and ends", (iterator, entries) => {
  expect(visited(iterator)).toBe(entries);
});

test("cjson keeps empty arrays apart from empty objects, if it is asked to", () => {
  const code = `cjson.decode_array_with_array_mt(ARGV[1] == 'on') return cjson.encode(cjson.decode(ARGV[2]))`;
  const client = new RedisNode().connect();
  const text = '[[],{},{"a":[[],"[]"]}]';
  expect(client.call("EVAL", code, 0, "on", text)).toBe(text);
  expect(client.call("EVAL", code, 0, "off", text)).toBe('[{},{},{"a":[{},"[]"]}]');
});

test("WAIT and WAITAOF answer at once", () => {
  const code = "return {redis.call('WAIT', 1, 0), redis.call('WAITAOF', 0, 1, 0)}";
  expect(new RedisNode().connect().call("EVAL", code, 0)).toEqual([0, [1, 0]]);
});
