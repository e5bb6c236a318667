// Tests FUNCTION DUMP and FUNCTION RESTORE.
import { RedisNode } from "../../redis-node";

function library(name: string, ...functions: readonly string[]): string {
  const lines = functions.map(
    (each) => `redis.register_function('${each}', function() return '${name}' end)`,
  );
  return `#!lua name=${name}\n${lines.join("\n")}`;
}

test("libraries are dumped and restored, and conflicts are refused", () => {
  const client = new RedisNode().connect();
  client.call("FUNCTION", "LOAD", library("one", "f", "g"));
  const one = String(client.call("FUNCTION", "DUMP"));
  const restore = (...options: string[]): unknown => client.call("FUNCTION", "RESTORE", one, ...options);
  expect(restore()).toBe("ERR Library one already exists");
  expect(restore("REPLACE")).toBe("OK");
  expect(restore("OTHER")).toBe(
    "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.",
  );
  client.call("FUNCTION", "FLUSH");
  client.call("FUNCTION", "LOAD", library("two", "g"));
  expect(restore()).toBe("ERR Function g already exists");
  expect(client.call("FCALL", "g", 0)).toBe("two");
  expect(restore("FLUSH")).toBe("OK");
  expect(client.call("FCALL", "g", 0)).toBe("one");
  expect(client.call("FUNCTION", "DUMP")).toBe(one);
});
