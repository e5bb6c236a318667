// The frozen formats of roles, signing keys, and the names and status of shards, as fixed bytes.
import { Users, encodeUser } from "../../../../src/database/access/index";
import { SIGNING_KEYS_ROW, decodeSigningKeys } from "../../../../src/database/access/tokens/signing-keys";
import { ALL_COMMANDS, CommandTable } from "../../../../src/protocols/redis/index";
import { BALANCER_ROW } from "../../../../src/cluster/control/balancer/balancer-settings";
import { factRow } from "../../../../src/cluster/control/catalog/shard-facts";
import { READ_ONLY_ROW, decodeReadOnly, encodeReadOnly } from "../../../../src/database/kv/index";

test("a user with roles, and one from before there were any", () => {
  const settings = { password: "", newUsersHaveChannels: false };
  const users = new Users(new CommandTable(ALL_COMMANDS).all, settings, {
    changed: jest.fn(),
    deleted: jest.fn(),
  });
  const first = "\x01\0on nopass resetchannels -@all";
  const second = `\x02\x06\x08\x01\x9b\x76\xda\xa8\0\0\x05${first}`;
  expect(users.rulesOf("ada", second)).toMatchObject({ isEnabled: true, roles: ["operator", "viewer"] });
  expect(users.rulesOf("ada", first)).toMatchObject({ isEnabled: true, roles: [] });
  for (const row of [first, second]) expect(encodeUser(users.rulesOf("ada", row))).toBe(row);
  expect(() => users.rulesOf("ada", "\x02\x06")).toThrow("cannot be decoded");
});

test("signing keys", () => {
  expect(SIGNING_KEYS_ROW).toBe("\x24\0\0\0\x01signingKeys");
  expect(decodeSigningKeys('\x01[{"id":2,"secret":"AAAA","createdMs":9}]')).toEqual([
    { id: 2, secret: "AAAA", createdMs: 9 },
  ]);
  expect(() => decodeSigningKeys("\x02[]")).toThrow("unknown format");
});

test("facts about shards", () => {
  const rows = [
    factRow(7, "createdMs", 9),
    factRow(7, "changed", { atMs: 9, version: 3 }),
    factRow(7, "name", "east"),
    factRow(7, "status", { atMs: 9, count: 1 }),
  ];
  const values = ["9", '{"atMs":9,"version":3}', '"east"', '{"atMs":9,"count":1}'];
  expect(rows).toEqual(
    values.map((value, at) => [`\0\x40\0\0\0\x07${String.fromCharCode(at)}`, `\x01${value}`]),
  );
});

test("read-only shards", () => {
  const row = "\x01\0\0\0\x02\0\0\x01\x2c";
  expect([READ_ONLY_ROW, encodeReadOnly([2, 300]), decodeReadOnly(row)]).toEqual(["\0\x41", row, [2, 300]]);
  expect(() => decodeReadOnly("\x01\0")).toThrow("cannot be decoded");
});

test("the failover switch in the balancer's settings", () => {
  const settings = { mode: "on", repairs: "off", draining: [] } as const;
  expect([BALANCER_ROW.encode(settings), BALANCER_ROW.decode("\x01\x07")]).toEqual(["\x01\x07", settings]);
});
