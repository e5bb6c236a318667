// The first change of users stores all of them, as a node has them in memory.
import { Users, encodeUser } from "../../../../src/database/access/index";

const ignore = (): void => undefined;

// The first change counts in memory when it is evaluated, and its transaction may still be aborted.
test("a change that may be lost does not reach the rows of another first change", () => {
  const settings = { password: "", newUsersHaveChannels: false };
  const users = new Users([], settings, { deleted: ignore, changed: ignore });
  const rowWith = (...rules: string[]): string => {
    const user = users.rulesOf("app", undefined);
    user.applyAll(rules);
    return encodeUser(user);
  };
  users.takeAll("", new Map([["app", rowWith("~app:*")]]));
  const configured = users.unstored();
  expect([...configured.keys()]).toEqual(["app", "default"]);

  const rows = new Map([...configured, ["app", rowWith("~*")], ["guest", rowWith("on", "nopass")]]);
  users.take({ previous: "", version: "1", rows });
  expect(users.get("guest")).toBeDefined();
  expect(users.unstored()).toEqual(configured);
});
