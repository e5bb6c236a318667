// The cost of an archive in which nothing happens, and what it still notices. All times are simulated.
import { LoneRegions, statusOf, valueOf } from "./lone-regions";

const MINUTE_MS = 60_000;

test("sixteen idle shards with a standby make fewer than 60,000 requests a day, and writes bring back the full pace", () =>
  LoneRegions.run(16, async (regions) => {
    const standby = await regions.addStandby();
    await regions.pause(20_000);
    const before = regions.requests;
    for (let seconds = 0; seconds < 180; seconds++, await regions.pause(1000))
      expect(statusOf(standby)).toMatchObject({ isBehind: false, problem: "" });
    const perDay = ((regions.requests - before) / 3) * 24 * 60;
    expect(perDay).toBeLessThan(60_000);
    expect(regions.primary.node!.control!.archiving.keeper!.lagMs).toBeLessThan(4000);

    const lags: number[] = [];
    for (let at = 0; at < 12; at++) {
      await regions.primary.send("SET", `key:${at}`, "1");
      lags.push(await regions.until(async () => (await standby.lone.send("EXISTS", `key:${at}`)) === 1));
    }
    // The rounds of the archivers and of the keeper, and a poll.
    const usualMs = 1500 + 1000 + 200 + 300;
    expect(lags[0]).toBeLessThan(usualMs + 3500);
    expect(Math.max(...lags.slice(1))).toBeLessThan(usualMs);
  }));

test("the status of an idle archive has a recent window, and names files in a cold storage class within a minute", () =>
  LoneRegions.run(2, async (regions) => {
    const status = async () => valueOf(await regions.administer(({ archive }) => archive.status()));
    await regions.primary.send("SET", "key", "1");
    await regions.pause(MINUTE_MS + 5000);
    const { windows, isFailing } = await status();
    expect([windows.length, isFailing]).toEqual([1, false]);
    expect(regions.primary.clock.wallMs() - windows[0]!.toMs).toBeLessThan(4000);

    const name = [...regions.objects.keys()].find((each) => each.startsWith("shard-"))!;
    regions.cold.add(name);
    await regions.pause(MINUTE_MS);
    expect(await status()).toMatchObject({
      isFailing: true,
      problems: [expect.stringContaining(`${name} is in a cold storage class`)],
    });
    regions.cold.clear();
    await regions.pause(MINUTE_MS);
    expect(await status()).toMatchObject({ isFailing: false, problems: [] });
  }));
