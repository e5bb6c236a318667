// Who may call the ports of the APIs other than Redis, and with which keys.
import {
  ApiLogin,
  User,
  UserRules,
  Users,
  denialOfKey,
  denialOfRange,
} from "../../../../src/database/access/index";
import type { LoginHeaders } from "../../../../src/database/access/api-login";
import { ALL_COMMANDS, CommandTable } from "../../../../src/protocols/redis/index";

const COMMANDS = new CommandTable(ALL_COMMANDS).all;

function usersWith(password: string): Users {
  return new Users(
    COMMANDS,
    { password, newUsersHaveChannels: false },
    { deleted: () => undefined, changed: () => undefined },
  );
}

function userWith(rules: string): User {
  const parsed = new UserRules(usersWith("").defaults);
  expect(parsed.applyAll(rules.split(";"))).toBeUndefined();
  return new User("app", parsed);
}

const basic = (login: string): string => `Basic ${Buffer.from(login).toString("base64")}`;

/** The user's name, or the kind of failure. */
function identify(
  password: string,
  address: string,
  headers: Partial<LoginHeaders>,
  app = userWith("on;>own"),
): string {
  const users = usersWith(password);
  const known = {
    areOptional: users.areOptional,
    version: users.version,
    get: (name: string) => (name === "app" ? app : users.get(name)),
  };
  const login = new ApiLogin({ users: known, denied: () => undefined }, address, () => undefined);
  const found = login.identify({
    host: "localhost:50051",
    origin: undefined,
    authorization: undefined,
    ...headers,
  });
  return "failure" in found ? found.failure : found.name;
}

/** It is only a text here. Nothing connects to it. */
const REMOTE = "192.0.2.7";

test.each(["127.0.0.1", "127.8.9.1", "::1", "::ffff:127.0.0.1"])(
  "without a password, %s is served",
  (address) => {
    expect(identify("", address, {})).toBe("default");
  },
);

test("without a password, another machine is refused, whatever it sends", () => {
  for (const authorization of [undefined, basic("default:any"), basic("app:own")]) {
    for (const address of [REMOTE, "::12", `::ffff:${REMOTE}`])
      expect(identify("", address, { authorization })).toBe("forbidden");
  }
  expect(identify("main", REMOTE, { authorization: basic("app:") }, userWith("on;nopass"))).toBe("forbidden");
});

test.each<[Partial<LoginHeaders>, string]>([
  [{ host: "127.0.0.1:50051" }, "default"],
  [{ host: "[::1]:50051" }, "default"],
  [{ host: "LOCALHOST" }, "default"],
  [{ host: ":50051" }, "default"],
  [{ origin: "http://localhost:50051" }, "default"],
  [{ host: "rebound.example:50051" }, "forbidden"],
  [{ host: "localhost.example" }, "forbidden"],
  [{ host: "127.0.0.1.example" }, "forbidden"],
  [{ host: "rebound.example", authorization: basic("default:any") }, "forbidden"],
  [{ origin: "https://page.example" }, "forbidden"],
  [{ origin: "http://localhost:3000" }, "forbidden"],
  [{ origin: "null" }, "forbidden"],
])("without a password, %j gives %s", (headers, expected) => {
  expect(identify("", "127.0.0.1", headers)).toBe(expected);
});

test.each([
  [basic("default:main"), "default"],
  [basic(":main"), "default"],
  [basic("app:own").replace("Basic", "basic"), "app"],
  [undefined, "unauthenticated"],
  [basic("app:main"), "unauthenticated"],
  [basic("nobody:main"), "unauthenticated"],
  [basic("main"), "unauthenticated"],
  ["Bearer main", "unauthenticated"],
])("with a password, %s from another machine gives %s", (authorization, expected) => {
  expect(identify("main", REMOTE, { host: "db.example", authorization })).toBe(expected);
});

test("a disabled user cannot log in", () => {
  expect(identify("main", REMOTE, { authorization: basic("app:own") }, userWith("off;>own"))).toBe(
    "unauthenticated",
  );
});

test("one selector must allow both the command and the key", () => {
  const user = userWith("+get;+del;%R~a*;%W~b*;(+set ~c*)");
  const calls = ["get a", "get b", "del a", "del b", "set b", "set c", "get c", "scan a"].map((call) =>
    call.split(" "),
  );
  expect(calls.map(([command, key]) => denialOfKey(user, command!, key)?.reason ?? "yes").join(" ")).toBe(
    "yes key key yes key yes key command",
  );
});

test.each([
  ["+@read;~app:*", "app:", "app;", undefined],
  ["+@read;~app:*", "app:x", "app:y", undefined],
  ["+@read;%R~*", "", "", undefined],
  ["+@read;~a\\**", "a*", "a+", undefined],
  ["+@read;~app:*", "app", "app;", "key"],
  ["+@read;~app:*", "app:", "app;\0", "key"],
  ["+@read;~app:*", "app:", "", "key"],
  ["+@read;%W~app:*", "app:", "app;", "key"],
  ["+@read;~a?p*", "a?p", "a?q", "key"],
  ["+@read;~a*x*", "a", "b", "key"],
  ["+@read;~a\\*", "a", "b", "key"],
  ["+get;~*", "a", "b", "command"],
])("the rules %j and the range from %j to %j: %s", (rules, start, end, reason) => {
  expect(denialOfRange(userWith(rules), start, end)?.reason).toBe(reason);
});
