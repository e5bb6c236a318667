import { around } from "../../../sim/hooks";
import type { Standby } from "../../../../src/server/standby/standby";
import { LoneRegions, isPromoted, takesWrites } from "../../../sim/standby/lone-regions";

test("a repeated promotion keeps the ticket that the first one has written into the window", () =>
  LoneRegions.run(1, async (regions) => {
    const standby = await regions.addStandby();
    regions.primary.losePower();
    standby.link.requestMs = 400;
    // The store goes away with the write itself. A moment later, a poll could have read the ticket.
    around(regions.objects, "set", (set, name, bytes) => {
      if (name === "window") standby.link.mood = "away";
      return set(name, bytes);
    });
    const first = regions.promote(standby);
    expect(await first).toMatch(/If the write has arrived after all/);
    const second = regions.promote(standby);
    await regions.pause(100);
    standby.link.mood = "readOnly";
    expect(await second).toBe("promoted");
  }));

test("a standby knows its first claim if that arrives during the second one", () =>
  LoneRegions.run(1, async (regions) => {
    const standby = await regions.addStandby();
    regions.primary.losePower();
    const { files } = (standby.running!.standby as Standby)["promotion"]["options"];
    let late: (() => Promise<boolean>) | undefined;
    around(files["store"], "replace", (replace, ...given) => {
      if (late !== undefined) return late().then(() => replace(...given));
      late = () => replace(...given);
      return Promise.reject(new Error("timed out"));
    });
    expect(await regions.promote(standby)).toMatch(/cannot record its promotion/);
    expect(await regions.promote(standby)).toBe("promoted");
  }));

test("a standby knows its first claim if that arrives after a second one and a restart", () =>
  LoneRegions.run(1, async (regions) => {
    const standby = await regions.addStandby();
    regions.primary.losePower();
    const { files } = (standby.running!.standby as Standby)["promotion"]["options"];
    const claims: Buffer[] = [];
    around(files["store"], "replace", (_replace, _name, bytes) => {
      claims.push(Buffer.from(bytes));
      return Promise.reject(new Error("timed out"));
    });
    expect(await regions.promote(standby)).toMatch(/cannot record its promotion/);
    expect(await regions.promote(standby)).toMatch(/cannot record its promotion/);
    standby.crash();
    regions.objects.set("window", claims[0]!);
    standby.start();
    await regions.until(() => isPromoted(standby));
    expect(await takesWrites(standby.lone)).toBe(true);
  }));

test("a standby that meets an unexpected error stops its node, and cannot be promoted", () =>
  LoneRegions.run(1, async (regions) => {
    const machine = await regions.addStandby();
    const error = new TypeError("unexpected");
    const fail = jest.spyOn(machine.running!.node, "fail").mockImplementation(() => undefined);
    jest.spyOn(machine.running!.standby!["watch"], "read").mockRejectedValue(error);
    await regions.until(() => fail.mock.calls.length > 0);
    expect([fail.mock.calls, await regions.promote(machine)]).toEqual([
      [[error]],
      expect.stringContaining("stops"),
    ]);
  }));
