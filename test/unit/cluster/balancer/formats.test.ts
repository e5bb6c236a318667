// Tests the balancer's rows and its message against their vectors.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { decodeSettings, encodeSettings } from "../../../../src/cluster/balancer/balancer-settings";
import type { Settings } from "../../../../src/cluster/balancer/balancer-settings";
import { decodeOrders, encodeOrders } from "../../../../src/cluster/balancer/handovers";
import type { HandoverOrder } from "../../../../src/cluster/balancer/handovers";
import { decodeFailovers, encodeFailovers } from "../../../../src/cluster/health/failover-history";
import type { Failover } from "../../../../src/cluster/health/failover-history";
import { textOf, vectorsFolder } from "../../vectors";

const { settings, failovers, orders } = JSON.parse(
  readFileSync(join(vectorsFolder(), "balancer.json"), "utf8"),
) as {
  settings: { hex: string; mode: Settings["mode"]; items: Settings["draining"] }[];
  failovers: { hex: string; items: Failover[] };
  orders: { hex: string; items: HandoverOrder[] };
};

test.each(settings)("the settings $hex are as in their vector", ({ hex, mode, items }) => {
  expect(encodeSettings({ mode, draining: items })).toBe(textOf(hex));
  expect(decodeSettings(textOf(hex))).toEqual({ mode, draining: items });
  for (const damaged of [hex.slice(0, -2), `02${hex.slice(2)}`])
    expect(() => decodeSettings(textOf(damaged))).toThrow(/cannot be decoded/);
});

test("failovers are as in their vector", () => {
  expect(encodeFailovers(failovers.items)).toBe(textOf(failovers.hex));
  expect(decodeFailovers(textOf(failovers.hex))).toEqual(failovers.items);
  expect(() => decodeFailovers(textOf(failovers.hex.slice(0, -2)))).toThrow(/cannot be decoded/);
});

test("orders for handovers are as in their vector", () => {
  expect(encodeOrders(orders.items).toString("hex")).toBe(orders.hex);
  expect(decodeOrders(Buffer.from(orders.hex, "hex"))).toEqual(orders.items);
  expect(decodeOrders(Buffer.from(`1902${orders.hex.slice(4)}`, "hex"))).toEqual([]);
});
