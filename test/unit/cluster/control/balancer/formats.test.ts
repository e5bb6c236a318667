// Tests the balancer's rows and its message against their vectors.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { LaidOut } from "../../../../../src/base/primitives/bytes/layout";
import { BALANCER_ROW } from "../../../../../src/cluster/control/balancer/balancer-settings";
import type { Settings } from "../../../../../src/cluster/control/balancer/balancer-settings";
import { ORDERS } from "../../../../../src/cluster/control/balancer/handovers";
import { FAILOVERS } from "../../../../../src/cluster/control/health/failover-history";
import type { Failover } from "../../../../../src/cluster/control/health/failover-history";
import { textOf, vectorsFolder } from "../../../vectors";

const { settings, failovers, orders } = JSON.parse(
  readFileSync(join(vectorsFolder(), "balancer.json"), "utf8"),
) as {
  settings: { hex: string; mode: Settings["mode"]; leaderZone?: string; items: Settings["draining"] }[];
  failovers: { hex: string; items: Failover[] };
  orders: { hex: string; items: LaidOut<typeof ORDERS>[number][] };
};

test.each(settings)("the settings $hex are as in their vector", ({ hex, items, ...rest }) => {
  expect(BALANCER_ROW.encode({ ...rest, draining: items })).toBe(textOf(hex));
  expect(BALANCER_ROW.decode(textOf(hex))).toEqual({ ...rest, draining: items });
  for (const damaged of [hex.slice(0, -2), `03${hex.slice(2)}`])
    expect(() => BALANCER_ROW.decode(textOf(damaged))).toThrow(/cannot be decoded/);
});

test("failovers are as in their vector", () => {
  expect(FAILOVERS.encode(failovers.items)).toBe(textOf(failovers.hex));
  expect(FAILOVERS.decode(textOf(failovers.hex))).toEqual(failovers.items);
  expect(() => FAILOVERS.decode(textOf(failovers.hex.slice(0, -2)))).toThrow(/cannot be decoded/);
});

test("orders for handovers are as in their vector", () => {
  expect(ORDERS.toMessage(orders.items).toString("hex")).toBe(orders.hex);
  expect(ORDERS.ofMessage(Buffer.from(orders.hex, "hex"))).toEqual(orders.items);
  expect(ORDERS.ofMessage(Buffer.from(`1902${orders.hex.slice(4)}`, "hex"))).toBeUndefined();
});
