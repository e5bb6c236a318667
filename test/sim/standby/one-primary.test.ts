// Promotions and switches that are interrupted, repeated or slow, on real nodes in simulated time. test/model/switch/ tries all orders.
import { ArchiveFiles, existingWindow, latestOf } from "../../../src/storage/archive-files/index";
import { inRestored } from "../archives/lone-machine";
import { MemoryObjects } from "../storage/memory-objects";
import { LoneRegions, isPromoted, statusOf, takesWrites, valueOf } from "./lone-regions";
import type { StandbyMachine } from "./standby-machine";

async function stopFor(regions: LoneRegions, standby: StandbyMachine, willHandOver = true) {
  const { cluster } = statusOf(standby);
  return valueOf(
    await regions.administer(({ plannedSwitch }) => plannedSwitch.stopWrites({ cluster, willHandOver })),
  );
}

async function prepared(regions: LoneRegions, machine: StandbyMachine) {
  const stop = await stopFor(regions, machine);
  const { ticket } = valueOf(await machine.ask(({ standby }) => standby!.prepareSwitch(stop)));
  return { attempt: stop.attempt, ticket };
}

const handOver = (regions: LoneRegions, request: { attempt: number; ticket: string }) =>
  regions.administer(({ plannedSwitch }) => plannedSwitch.handOver(request));
const cancel = (regions: LoneRegions, isForced = false) =>
  regions.administer(({ plannedSwitch }) => plannedSwitch.cancel({ isForced }));

function scripted(name: string, script: (regions: LoneRegions) => Promise<void>, shards = 2): void {
  test(name, () => LoneRegions.run(shards, script));
}

describe("a planned switch", () => {
  scripted(
    "that is cancelled leaves its standby one, also if the handover arrives during the next attempt",
    async (regions) => {
      const standby = await regions.addStandby();
      const late = await prepared(regions, standby);
      expect(statusOf(standby)).toMatchObject({ cause: "switch", switchState: "joined" });
      standby.link.mood = "away";
      valueOf(await cancel(regions));
      expect(await regions.promote(standby)).toMatch(/has not ended.*--force/);
      expect(await takesWrites(regions.primary)).toBe(true);
      await stopFor(regions, standby);
      expect(await handOver(regions, late)).toMatchObject({
        refusal: { reason: "The switch was cancelled meanwhile." },
      });
      valueOf(await cancel(regions));
      standby.link.mood = "well";
      await regions.until(() => statusOf(standby).problem === "");
      expect(await takesWrites(standby.lone)).toBe(false);
    },
  );

  scripted(
    "that is decided ends by itself after crashes, and leaves the other standbys behind",
    async (regions) => {
      const [chosen, other, delayed] = [
        await regions.addStandby(),
        await regions.addStandby(),
        await regions.addStandby(600_000),
      ];
      const [first, second] = [await prepared(regions, chosen), await prepared(regions, other)];
      chosen.crash();
      valueOf(await handOver(regions, first));
      regions.primary.losePower();
      await regions.startPrimary();
      for (const answer of [await handOver(regions, second), await cancel(regions)])
        expect(answer).toMatchObject({
          refusal: { reason: expect.stringContaining("has handed over") as string },
        });
      chosen.start();
      await regions.until(
        () => isPromoted(chosen) && [other, delayed].every((each) => statusOf(each).cause === "left"),
      );
      expect([await takesWrites(chosen.lone), await takesWrites(regions.primary)]).toEqual([true, false]);
      regions.primary.losePower();
      for (const each of [other, delayed])
        expect(await regions.promote(each, { staysPut: true })).toMatch(/another standby is the primary/);

      await regions.startPrimary();
      valueOf(await cancel(regions, true));
      await regions.until(() => statusOf(other).problem === "");
      expect(await takesWrites(regions.primary)).toBe(true);
    },
  );

  scripted("binds a directory that is put back from before it", async (regions) => {
    const standby = await regions.addStandby();
    regions.primary.losePower();
    const copy = regions.primary.disk.copy();
    await regions.startPrimary();
    valueOf(await handOver(regions, await prepared(regions, standby)));
    await regions.until(() => isPromoted(standby));
    regions.primary.losePower();
    regions.primary.disk = copy;
    await regions.startPrimary();
    for (let seconds = 0; seconds < 60; seconds++, await regions.pause(1000))
      expect(await takesWrites(regions.primary)).toBe(false);
    expect(await cancel(regions)).toHaveProperty("refusal");
  });

  test("does not bind a restore", async () => {
    let objects!: Map<string, Buffer>;
    await LoneRegions.run(2, async (regions) => {
      valueOf(await handOver(regions, await prepared(regions, await regions.addStandby())));
      await regions.pause(5000);
      ({ objects } = regions);
    });
    const files = new ArchiveFiles(new MemoryObjects(objects), "/archive");
    const { window } = await existingWindow(files);
    const { span, ms } = latestOf(window)!;
    expect(window.successor).toBeDefined();
    expect(
      await inRestored({ files, window, span, moment: { ms, counter: 0xffff } }, 600_000, takesWrites),
    ).toBe(true);
  });

  scripted("by a caller of level 6 promotes one standby, and only force cancels it", async (regions) => {
    const [one, other] = [await regions.addStandby(), await regions.addStandby()];
    const { attempt, momentMs } = await stopFor(regions, one, false);
    expect([attempt, (await stopFor(regions, other)).attempt]).toEqual([0, 0]);
    expect(await cancel(regions)).toMatchObject({
      refusal: { reason: expect.stringMatching(/cannot know.*--force/) as string },
    });
    const outcomes = await Promise.all(
      [one, other].map((each) => regions.promote(each, { atLeastMs: momentMs })),
    );
    expect(outcomes.sort()).toEqual([expect.stringContaining("another standby is the primary"), "promoted"]);
  });

  scripted("that fails to reach its standby does not stay in its status", async (regions) => {
    const machine = await regions.addStandby();
    regions.link.mood = "away";
    const stop = { attempt: 1, momentMs: statusOf(machine).momentMs + 60_000 };
    expect(await machine.ask(({ standby }) => standby!.prepareSwitch(stop))).toHaveProperty("refusal");
    expect(statusOf(machine).switchState).toBe("none");
  });

  scripted("waits for a store that needs seconds for each request", async (regions) => {
    const standby = await regions.addStandby();
    for (const { link } of [regions, standby]) link.requestMs = 7000;
    await regions.primary.send("SET", "last", "write");
    valueOf(await handOver(regions, await prepared(regions, standby)));
    await regions.until(() => isPromoted(standby));
    expect(await standby.lone.send("GET", "last")).toBe("write");
  });
});

describe("a promotion", () => {
  scripted(
    "needs force while the primary runs, be it busy or idle, and leaves a delayed standby where it is",
    async (regions) => {
      const [standby, delayed] = [await regions.addStandby(), await regions.addStandby(600_000)];
      await regions.primary.send("SET", "mistake", "1");
      for (const idleMs of [0, 30_000]) {
        await regions.pause(idleMs);
        for (const each of [standby, delayed])
          expect(await regions.promote(each)).toMatch(/^The primary is running.*--force/);
      }
      expect(await delayed.lone.send("EXISTS", "mistake")).toBe(0);
      expect(await regions.promote(standby, { isForced: true })).toBe("promoted");
      await regions.pause(20_000);
      expect(await takesWrites(regions.primary)).toBe(true);
    },
  );

  scripted(
    "succeeds for one of three standbys, and the old primary takes no write after its restart",
    async (regions) => {
      const standbys = [await regions.addStandby(), await regions.addStandby(), await regions.addStandby()];
      regions.primary.losePower();
      const outcomes = await Promise.all(standbys.map((each) => regions.promote(each)));
      expect(outcomes.filter((each) => each.startsWith("promoted"))).toEqual(["promoted"]);
      await regions.startPrimary();
      for (let seconds = 0; seconds < 40; seconds++, await regions.pause(1000))
        expect(await takesWrites(regions.primary)).toBe(false);
      expect(standbys.filter(isPromoted)).toHaveLength(1);
    },
  );

  scripted("stops a primary that was only cut off from the store, as soon as it is back", async (regions) => {
    const standby = await regions.addStandby();
    regions.link.mood = "away";
    expect(await regions.promote(standby)).toBe("promoted");
    regions.link.mood = "well";
    await regions.until(async () => !(await takesWrites(regions.primary)));
  });

  scripted(
    "applies everything from a slow store, and stays a standby if the store then fails",
    async (regions) => {
      const [slow, cutOff] = [await regions.addStandby(600_000), await regions.addStandby(600_000)];
      for (let at = 0; at < 10; at++, await regions.pause(1500))
        await regions.primary.send("SET", `key:${at}`, "1");
      await regions.pause(3000);
      regions.primary.losePower();
      await regions.pause(5000);
      for (const mood of ["away", "hang"] as const) {
        cutOff.link.mood = mood;
        await regions.pause(1500);
        expect(await regions.promote(cutOff, { isForced: true })).toMatch(
          /^The archive has later changes.*--at current/,
        );
      }
      slow.link.requestMs = 8000;
      expect(await regions.promote(slow)).toBe("promoted");
      expect(await slow.lone.send("DBSIZE")).toBe(10);
    },
  );

  describe.each(["away", "hang", "readOnly"] as const)("with a store that is %s", (mood) =>
    scripted("needs force, and without that succeeds when the store is back", async (regions) => {
      const [standby, forced] = [await regions.addStandby(), await regions.addStandby()];
      await regions.pause(2000);
      for (const { link } of [standby, forced]) link.mood = mood;
      expect(await regions.promote(standby)).toMatch(/still a standby.*--force/);
      regions.primary.losePower();
      const reason = mood === "readOnly" ? "cannot record its promotion" : "cannot find out whether";
      await regions.pause(5000);
      for (const staysPut of [false, true])
        expect(await regions.promote(standby, { staysPut })).toMatch(new RegExp(`${reason}.*--force`));
      expect(await regions.promote(forced, { isForced: true })).toMatch(/^promoted/);
      standby.link.mood = "well";
      expect(await regions.promote(standby)).toBe("promoted");
    }),
  );

  scripted(
    "needs no force right after a switch was cancelled, if the primary is lost then",
    async (regions) => {
      const standby = await regions.addStandby();
      await prepared(regions, standby);
      regions.link.requestMs = 500;
      expect(valueOf(await cancel(regions))).toEqual({ wasStopped: true, isBehind: false });
      regions.primary.losePower();
      expect(await regions.promote(standby)).toBe("promoted");
    },
  );
});

describe("an archive that is stopped", () => {
  const stop = async (regions: LoneRegions) =>
    valueOf(await regions.administer(({ archive }) => archive.stop())).notes;
  const STOPPED = /^The primary has stopped this archive/;

  scripted("promotes no standby without force, until it is started again", async (regions) => {
    const standby = await regions.addStandby();
    const request = await prepared(regions, standby);
    expect(await stop(regions)).toEqual([]);
    expect(await handOver(regions, request)).toHaveProperty("refusal");
    valueOf(await cancel(regions));
    await regions.pause(30_000);
    expect(statusOf(standby).problem).toMatch(STOPPED);
    expect(await regions.promote(standby)).toMatch(/has stopped this archive.*--force/);
    await regions.startArchive();
    await regions.until(() => standby.running !== undefined && statusOf(standby).problem === "");
    regions.primary.losePower();
    expect(await regions.promote(standby)).toBe("promoted");
  });

  scripted("while its store is away gets the mark later, also after a restart", async (regions) => {
    const standby = await regions.addStandby();
    regions.link.mood = "away";
    expect(await stop(regions)).toEqual([expect.stringContaining("promote none of them")]);
    regions.primary.losePower();
    await regions.startPrimary();
    regions.link.mood = "well";
    await regions.until(() => STOPPED.test(statusOf(standby).problem));
    expect(await takesWrites(regions.primary)).toBe(true);
    await regions.pause(1000);
    const { requests } = regions;
    standby.crash();
    await regions.pause(60_000);
    expect(regions.requests).toBe(requests);
  });

  scripted("while its store is away still tells the primary of a promotion", async (regions) => {
    const standby = await regions.addStandby();
    regions.link.mood = "away";
    await stop(regions);
    regions.primary.losePower();
    expect(await regions.promote(standby)).toBe("promoted");
    regions.link.mood = "well";
    await regions.startPrimary();
    for (let seconds = 0; seconds < 40; seconds++, await regions.pause(1000))
      expect(await takesWrites(regions.primary)).toBe(false);
  });
});

describe.each([10, 4000])("with %i ms for each request", (requestMs) =>
  scripted("a node that stops archives its last write", async (regions) => {
    const standby = await regions.addStandby();
    regions.link.requestMs = requestMs;
    await regions.primary.send("MSET", "a", "1", "b", "2", "c", "3");
    await regions.primary.inProcess((node) => node.stop());
    regions.primary.end("kill");
    expect(await regions.promote(standby)).toBe("promoted");
    expect(await standby.lone.send("DBSIZE")).toBe(3);
  }),
);
