// Tests users on one node: their rights, the connections of changed and deleted users, ACL LOG, and the file of users.
// test/compat/access.test.ts compares rules and errors with redis-server.
import { deniedInScript } from "../../../../../src/protocols/redis/access/denial-texts";
import { decodeUser, encodeUser } from "../../../../../src/database/access/user-rows";
import { Users } from "../../../../../src/database/access/users";
import { ALL_COMMANDS, CommandTable } from "../../../../../src/protocols/redis/index";
import type { UserFile } from "../../../../../src/database/access/index";
import { settingsWith } from "../../../../../src/database/facade/settings/live-settings";
import { RedisNode } from "../redis-node";

const ALL = ["on", "nopass", "~*", "&*", "+@all"];
const deniedCommand = (name: string, user = "ada"): string =>
  `NOPERM User ${user} has no permissions to run the '${name}' command`;

test("a change applies to the next command of the same pipeline", () => {
  const client = new RedisNode().connect();
  const replies = client.pipeline(
    ["ACL", "SETUSER", "default", "-get"],
    ["GET", "key"],
    ["ACL", "SETUSER", "default", "+get"],
    ["GET", "key"],
  );
  expect(replies).toEqual(["OK", deniedCommand("get", "default"), "OK", null]);
});

test("two changes of a user in one transaction add up", () => {
  const client = new RedisNode().connect();
  client.pipeline(["MULTI"], ["ACL", "SETUSER", "ada", "+get"], ["ACL", "SETUSER", "ada", "+set"], ["EXEC"]);
  expect(client.call("ACL", "LIST")).toContain("user ada off sanitize-payload resetchannels -@all +get +set");
});

test("EXEC does not run a command that its user has lost since it was queued", () => {
  const node = new RedisNode();
  const [client, administrator] = [node.connect(), node.connect()];
  administrator.call("ACL", "SETUSER", "ada", ...ALL);
  client.pipeline(["AUTH", "ada", ""], ["MULTI"], ["SET", "key", 1], ["GET", "key"]);
  administrator.call("ACL", "SETUSER", "ada", "-set");
  expect(client.call("EXEC")).toEqual([
    expect.objectContaining({
      message:
        "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is no longer allowed for the following reason: no permission to execute the command or subcommand",
    }),
    null,
  ]);
});

test("a deleted user's clients get their last reply and are disconnected", () => {
  const node = new RedisNode();
  const [own, other, administrator] = [node.connect(), node.connect(), node.connect()];
  administrator.call("ACL", "SETUSER", "ada", ...ALL);
  own.call("AUTH", "ada", "");
  other.call("AUTH", "ada", "");
  expect(own.pipeline(["ACL", "DELUSER", "ada", "nobody"])).toEqual([1]);
  expect([own, other, administrator].map(({ socket }) => socket.ended)).toEqual([true, true, false]);
});

test("a client that may not use its channels any more is disconnected", () => {
  const node = new RedisNode();
  const administrator = node.connect();
  administrator.call("ACL", "SETUSER", "ada", "on", "nopass", "+@all", "&news:*", "&a");
  const subscribe = (...words: string[]) => {
    const client = node.connect();
    client.pipeline(["AUTH", "ada", ""], words);
    return client;
  };
  const clients = [
    subscribe("SUBSCRIBE", "news:1"),
    subscribe("PSUBSCRIBE", "news:*"),
    subscribe("SUBSCRIBE", "a"),
  ];
  administrator.call("ACL", "SETUSER", "ada", "resetchannels", "&news:1", "&a");
  expect(clients.map(({ socket }) => socket.ended)).toEqual([false, true, false]);
});

test.each([
  [["SUBSCRIBE", "news"], "-subscribe"],
  [["PSUBSCRIBE", "news*"], "-@pubsub"],
  [["MONITOR"], "-monitor"],
  [["BLPOP", "jobs", "0"], "resetkeys"],
  [["XREAD", "BLOCK", "0", "STREAMS", "events", "$"], "-@read"],
])("%j ends when its user is disabled or deleted, and with the rule %s", (words, rule) => {
  const endsAfter = (...change: string[]): boolean => {
    const node = new RedisNode();
    const [client, administrator] = [node.connect(), node.connect()];
    administrator.call("ACL", "SETUSER", "ada", ...ALL);
    client.call("AUTH", "ada", "");
    client.send(words);
    administrator.call("ACL", ...change);
    return client.socket.ended;
  };
  expect(["-set", rule, "off"].map((each) => endsAfter("SETUSER", "ada", each))).toEqual([false, true, true]);
  expect(endsAfter("DELUSER", "ada")).toBe(true);
});

test("CLIENT LIST shows users, and CLIENT KILL selects them", () => {
  const node = new RedisNode();
  const [client, administrator] = [node.connect(), node.connect()];
  administrator.call("ACL", "SETUSER", "ada", ...ALL);
  client.call("AUTH", "ada", "");
  expect(administrator.call("CLIENT", "LIST")).toMatch(/ user=ada .*\n.* user=default /);
  expect(administrator.call("CLIENT", "KILL", "USER", "ada")).toBe(1);
  expect(administrator.call("CLIENT", "KILL", "USER", "bob")).toBe("ERR No such user 'bob'");
});

test("ACL LOG joins repeated denials, the newest first", () => {
  const node = new RedisNode();
  const [client, administrator] = [node.connect(), node.connect()];
  administrator.call("ACL", "SETUSER", "ada", "on", "nopass", "+@all", "~a*");
  client.pipeline(["AUTH", "ada", ""], ["GET", "b"], ["PUBLISH", "news", "x"], ["GET", "b"], ["MULTI"]);
  client.pipeline(["GET", "b"], ["DISCARD"], ["AUTH", "bob", "x"]);
  node.advance(2000);
  const log = administrator.call("ACL", "LOG") as unknown[][];
  expect(log.map((entry) => [1, 3, 5, 7, 9, 11].map((at) => entry[at]))).toEqual([
    [1, "auth", "toplevel", "AUTH", "bob", "2"],
    [1, "key", "multi", "b", "ada", "2"],
    [2, "key", "toplevel", "b", "ada", "2"],
    [1, "channel", "toplevel", "news", "ada", "2"],
  ]);
  expect(administrator.pipeline(["ACL", "LOG", "RESET"], ["ACL", "LOG"])).toEqual(["OK", []]);
});

test("the default user follows requirepass until ACL SETUSER sets its password", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("ACL", "SETUSER", "default", "-debug");
  client.call("CONFIG", "SET", "requirepass", "one");
  expect(node.connect().call("GET", "key")).toBe("NOAUTH Authentication required.");
  client.call("ACL", "SETUSER", "default", ">two");
  const later = node.connect();
  expect(later.pipeline(["AUTH", "one"], ["AUTH", "two"], ["AUTH", "three"])).toEqual([
    "OK",
    "OK",
    "WRONGPASS invalid username-password pair or user is disabled.",
  ]);
  expect(client.call("CONFIG", "SET", "requirepass", "four")).toMatch(/ACL SETUSER has set the password/);
});

test("a server that starts over stored users knows them", () => {
  const node = new RedisNode();
  node
    .connect()
    .call("ACL", "SETUSER", "ada", "on", ">pw", "%RW~*", "%R~a", "(~b +get)", "+@read", "+select|0");
  node.turn();
  const again = node.restarted().connect();
  expect(again.call("ACL", "LIST")).toEqual([
    "user ada on sanitize-payload #30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4 ~* %R~a resetchannels -@all +@read +select|0 (~b resetchannels -@all +get)",
    "user default on nopass sanitize-payload ~* &* +@all",
  ]);
  expect(again.call("AUTH", "ada", "pw")).toBe("OK");
});

describe("the file of users", () => {
  const fileWith = (text: string): UserFile & { text: string } => {
    const file = {
      path: "users.acl",
      text,
      read: () => file.text,
      write: (written: string) => {
        file.text = written;
      },
    };
    return file;
  };

  test("counts until the first change, which stores all its users", () => {
    const userFile = fileWith("user ada on nopass +get ~*\r\n\nuser bob on nopass +@all\n");
    const node = new RedisNode({ userFile });
    const client = node.connect();
    expect(client.call("ACL", "USERS")).toEqual(["ada", "bob", "default"]);
    client.call("ACL", "DELUSER", "ada");
    node.turn();
    expect(node.restarted().connect().call("ACL", "USERS")).toEqual(["bob", "default"]);
  });

  test("replaces all users with ACL LOAD, and gets them by ACL SAVE", () => {
    const userFile = fileWith("");
    const client = new RedisNode({ userFile }).connect();
    client.call("ACL", "SETUSER", "ada", "+get");
    expect(client.call("ACL", "SAVE")).toBe("OK");
    expect(userFile.text).toBe(
      "user ada off sanitize-payload resetchannels -@all +get\nuser default on nopass sanitize-payload ~* &* +@all\n",
    );
    userFile.text = "user bob on\n";
    expect(client.pipeline(["ACL", "LOAD"], ["ACL", "USERS"])).toEqual(["OK", ["bob", "default"]]);
  });

  test("changes nothing if it has errors", () => {
    const userFile = fileWith("");
    const client = new RedisNode({ userFile }).connect();
    userFile.text = "user a +foo bad worse\nusr b\nuser a\nuser c (+get\n";
    expect(client.call("ACL", "LOAD")).toBe(
      "ERR users.acl:1: Error in applying operation '+foo': Unknown command or category name in ACL. users.acl:1: Syntax error. users.acl:2 should start with user keyword followed by the username. WARNING: Duplicate user 'a' found on line 3. users.acl:4: Unmatched parenthesis in selector definition.WARNING: ACL errors detected, no change to the previously active ACL rules was performed",
    );
    expect(client.call("ACL", "USERS")).toEqual(["default"]);
    expect(() => new RedisNode({ userFile })).toThrow("The configured users of Redis clients have errors.");
  });
});

test("a script learns why its user may not run a command", () => {
  expect(
    (["command", "key", "channel"] as const).map((kind) => deniedInScript("ada", { kind, object: "set" })),
  ).toEqual([
    "ERR ACL failure in script: User ada has no permissions to run the 'set' command",
    "ERR ACL failure in script: No permissions to access a key",
    "ERR ACL failure in script: No permissions to access a channel",
  ]);
});

test("files that cannot be read or written are reported", () => {
  const fail = (): never => {
    throw new Error("no such file");
  };
  const userFile = { path: "users.acl", read: (): string => "", write: fail };
  const client = new RedisNode({ userFile }).connect();
  userFile.read = fail;
  expect(client.call("ACL", "LOAD")).toBe("ERR Error loading ACLs, opening file 'users.acl': no such file");
  expect(client.call("ACL", "SAVE")).toBe(
    "ERR There was an error trying to save the ACLs. Please check the server logs for more information",
  );
});

test("the format of stored users is the documented one", () => {
  const { catalog } = new Users(new CommandTable(ALL_COMMANDS).all, settingsWith({}), {
    deleted: () => undefined,
    changed: () => undefined,
  }).defaults;
  for (const row of [
    "\x01\x00on nopass %RW~* ~a resetchannels &b -@all +get",
    "\x01\x01on ~* &* +@all -get",
    "\x01\x00off sanitize-payload resetchannels -@all (~a &* +@all)",
  ]) {
    expect(encodeUser(decodeUser(row, catalog, "secret"))).toBe(row);
  }
  // A later version may know more commands.
  const rules = decodeUser("\x01\x00on resetchannels -@all +get +later", catalog, "");
  expect(rules.describe()).toBe("on sanitize-payload resetchannels -@all +get");
  expect(() => decodeUser("\x02\x00on", catalog, "")).toThrow("cannot be decoded");
});

test.each(["DELEX key", "DELEX key IFEQ value"])("%s needs the right to write its key", (line) => {
  const client = new RedisNode().connect();
  client.call("SET", "key", "value");
  client.call("ACL", "SETUSER", "reader", "on", "nopass", "+@all", "%R~key");
  client.call("ACL", "SETUSER", "writer", "on", "nopass", "+@all", "%W~key");
  client.call("AUTH", "reader", "");
  expect(client.call(...line.split(" "))).toMatch(/^NOPERM/);
  client.call("AUTH", "writer", "");
  expect(client.call(...line.split(" "))).toBe(1);
});

test("no command that writes keys is open to a user who may only read them", () => {
  const client = new RedisNode().connect();
  client.call("ACL", "SETUSER", "reader", "on", "nopass", "+@all", "%R~*");
  const writing = new CommandTable(ALL_COMMANDS).all.filter(({ spec }) => spec.flags.includes("write"));
  const open = writing.flatMap(({ name, spec }) => {
    // "1" serves as a key, and as a number of keys.
    const words = name.split("|");
    while (words.length < Math.abs(spec.arity)) words.push("1");
    const hasKeys = Array.isArray(client.call("COMMAND", "GETKEYS", ...words));
    return hasKeys && client.call("ACL", "DRYRUN", "reader", ...words) === "OK" ? [name] : [];
  });
  expect(writing.length).toBeGreaterThan(100);
  // As in Redis: these lack the options that write, and PFDEBUG changes no count.
  expect(open.toSorted()).toEqual(["bitfield", "georadius", "georadiusbymember", "pfdebug", "sort"]);
});
