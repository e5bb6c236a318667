import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SWITCH_ROW } from "../../../../src/cluster/control/archive/switch-state";
import type { SwitchRow } from "../../../../src/cluster/control/archive/switch-state";
import { ROLE } from "../../../../src/cluster/control/start/standby-role";
import type { StandbyRole } from "../../../../src/cluster/control/start/standby-role";
import { decodeReadOnly, encodeReadOnly } from "../../../../src/database/kv/index";
import {
  CLAIMS,
  EARLIER_DATABASES,
  IDLE_TIMES,
  POSITION,
  TICKET,
} from "../../../../src/server/standby/standby-rows";
import type { Position, Ticket } from "../../../../src/server/standby/standby-rows";
import { textOf, vectorsFolder } from "../../vectors";

const { positions, idleTimes, roles, earlierDatabases, stoppedWrites, ticket, claims, switches } = JSON.parse(
  readFileSync(join(vectorsFolder(), "standby.json"), "utf8"),
) as {
  positions: { key: string; value: string; position: Position }[];
  idleTimes: { value: string; momentMs: number; closedMs: number };
  roles: { value: string; role: StandbyRole }[];
  earlierDatabases: { key: string; value: string; transaction: string; row: string };
  claims: { value: string; tickets: string[] };
  ticket: Ticket & { value: string };
  switches: { key: string; value: string; row: SwitchRow }[];
  stoppedWrites: { value: string; groups: number[] };
};

test.each(positions)("the position $value is written and read as described", ({ key, value, position }) => {
  expect([POSITION.key, POSITION.encode(position)]).toEqual([textOf(key), textOf(value)]);
  expect(POSITION.decode(textOf(value))).toEqual(position);
});

test("so are the times of a step without changes", () => {
  const { value, ...times } = idleTimes;
  expect(IDLE_TIMES.encode(times)).toBe(textOf(value));
  expect(IDLE_TIMES.decode(textOf(value))).toEqual(times);
});

test.each(roles)("so is the record of a standby that is $role.phase", ({ value, role }) => {
  expect(ROLE.encode(role)).toBe(textOf(value));
  expect(ROLE.decode(textOf(value))).toEqual(role);
});

test("so are the earlier databases, and the stop of all writes", () => {
  const { key, value, ...earlier } = earlierDatabases;
  expect([EARLIER_DATABASES.key, EARLIER_DATABASES.encode(earlier)]).toEqual([textOf(key), textOf(value)]);
  expect(EARLIER_DATABASES.decode(textOf(value))).toEqual(earlier);
  expect(encodeReadOnly(stoppedWrites.groups)).toBe(textOf(stoppedWrites.value));
  expect(decodeReadOnly(textOf(stoppedWrites.value))).toEqual(stoppedWrites.groups);
});

test.each(switches)("so is a switch in the phase $row.phase", ({ key, value, row }) => {
  expect([SWITCH_ROW.key, SWITCH_ROW.encode(row)]).toEqual([textOf(key), textOf(value)]);
  expect(SWITCH_ROW.decode(textOf(value))).toEqual(row);
});

test("so is the list of claims", () => {
  const { value, tickets } = claims;
  expect([CLAIMS.encode(tickets), CLAIMS.decode(textOf(value))]).toEqual([textOf(value), tickets]);
});

test("so is a ticket", () => {
  const { value, ...fields } = ticket;
  expect([TICKET.encode(fields), TICKET.decode(textOf(value))]).toEqual([textOf(value), fields]);
});

test("a record of an unknown phase is refused", () => {
  expect(() => ROLE.decode(textOf(roles[0]!.value.replace(/^0100/, "0103")))).toThrow(/record of a standby/);
});
