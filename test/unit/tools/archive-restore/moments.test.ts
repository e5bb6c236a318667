// The times that people write, and the moments of an archive that they mean.
import { execFileSync } from "node:child_process";
import { momentAt } from "../../../../src/tools/archive-restore/moments";
import { ArchiveFiles, existingWindow, listingOf } from "../../../../src/storage/archive-files/index";
import { momentBefore } from "../../../../src/cluster/control/index";
import { LoneRegions } from "../../../sim/standby/lone-regions";
import { MemoryObjects } from "../../../sim/storage/memory-objects";

describe("--at", () => {
  const NOON = Date.UTC(2026, 11, 28, 12);
  const SPANS = [
    { fromMs: NOON - 7_200_000, toMs: NOON - 3_600_000, shards: {} },
    { fromMs: NOON - 1_800_500, toMs: NOON, shards: {} },
  ];
  const WINDOW = { cluster: "c", level: 6, spans: SPANS };

  test.each([
    ["2026-12-28 11:59:07Z", 53_000],
    ["2026-12-28T11:59:07.25Z", 52_750],
    ["2026-12-28 11:59 UTC", 60_000],
    ["2026-12-28 17:29:00+05:30", 60_000],
    ["2026-12-28 06:59:00 -0500", 60_000],
    ["10 minutes ago", 600_000],
    [" 1 Hour  ago", 3_600_000],
    ["90s ago", 90_000],
    ["latest", 0],
    ["an hour ago", 3_600_000],
    ["half an hour ago", 1_800_000],
    ["a minute and 5 seconds ago", 65_000],
    ["1h30m ago", 5_400_000],
    ["1.5 hours ago", 5_400_000],
    ["Mon Dec 28 11:59:07 UTC 2026", 53_000],
    ["Mon Dec 28 12:59:07 PM CET 2026", 53_000],
    ["Mon 28 Dec 2026 06:59:07 AM EST", 53_000],
    ["Mon 28 Dec 14:59:07 +03 2026", 53_000],
    ["Mon, 28 Dec 2026 11:59:07 +0000", 53_000],
    ["Mon Dec 28 2026 12:59:07 GMT+0100 (Central European Standard Time)", 53_000],
    ["2026-12-28T11:59:07,250000000+00:00", 52_750],
    ["2026-12-28 12:59 Europe/Berlin", 60_000],
    ["2026-12-28 03:59 America/Los_Angeles", 60_000],
    [`${NOON / 1000 - 60}`, 60_000],
    [`@${NOON / 1000 - 60}.5`, 59_500],
    [`${NOON - 250}`, 250],
  ])("%s is understood", (text, agoMs) => {
    expect(momentAt(text, WINDOW, NOON).moment).toEqual({ ms: NOON - agoMs, counter: 0xffff });
  });

  test.each([
    ["11:59", "is ambiguous"],
    ["2026-12-28", "is ambiguous"],
    ["12/11/2026 11:59", "is ambiguous"],
    ["1 month ago", "is ambiguous"],
    ["2026-12-28 11:59:00+99", "offset that no time zone has"],
    ["2026-12-28 11:59:00+01:75", "offset that no time zone has"],
    ["2026-12-28 11:59 XYZ", "unknown time zone"],
    ["2026-12-28 11:59 Europe/Atlantis", "unknown time zone"],
    ["2026-12-28 11:59 UTC CET", "is ambiguous"],
    ["Tue Dec 28 11:59:07 UTC 2026", "day of the week"],
    ["Dec 28 11:59:07 UTC", "is ambiguous"],
    ["2026-12-28 13:59 PM UTC", "does not exist"],
    ["2026-10-25 02:30 Europe/Berlin", "clocks were put back"],
    ["20261228", "is ambiguous"],
    ["2026-02-30 11:59:00Z", "does not exist"],
    ["2026-12-28 12:00:01Z", "cannot restore 2026-12-28 12:00:01.000Z"],
    ["45 minutes ago", "cannot restore 2026-12-28 11:15:00.000Z"],
  ])("%s is refused, with the window", (text, reason) => {
    expect(() => momentAt(text, WINDOW, NOON)).toThrow(reason);
    expect(() => momentAt(text, WINDOW, NOON)).toThrow(
      "11:00:00Z\n  from 2026-12-28 11:30:00Z to 2026-12-28 12:00:00Z",
    );
  });

  test("a time without a zone is local, unless daylight saving time repeats or skips it", () => {
    const program = `
      const { momentAt } = require(${JSON.stringify(require.resolve("../../../../src/tools/archive-restore/moments"))});
      for (const time of process.argv.slice(1))
        try { console.log(momentAt(time, { spans: [{ fromMs: 0, toMs: 2e12 }] }, 0).text) } catch (error) { console.log(error.message.split("\\n")[0]) }`;
    const times = [
      "2026-07-01 14:00",
      "2026-10-25 02:30",
      "2026-03-29 02:30",
      "2026-07-01 14:00 CST",
      "2026-07-01 14:00 IST",
    ];
    const output = execFileSync(process.execPath, ["-e", program, ...times], {
      env: { TZ: "Europe/Berlin" },
      encoding: "utf8",
    });
    expect(output.trim().split("\n")).toEqual([
      "2026-07-01 12:00:00.000Z",
      expect.stringContaining('Write "2026-10-25 00:30:00Z" or "2026-10-25 01:30:00Z"'),
      expect.stringContaining("does not exist in this machine's time zone"),
      expect.stringContaining("several zones are called CST"),
      "2026-07-01 12:00:00.000Z",
    ]);
  });
});

test("the moment before a refused flush does not go back to an earlier flush", () =>
  LoneRegions.run(1, async (regions) => {
    const { primary } = regions;
    await regions.pause(3000);
    await primary.send("FLUSHALL");
    await regions.pause(3000);
    await primary.inProcess(({ access }) =>
      access.audit.record({ user: "ada", via: "redis", action: "database.flush_all", error: "NOPERM" }),
    );
    await regions.pause(3000);
    const files = new ArchiveFiles(new MemoryObjects(regions.objects), "/archive");
    const before = async (wanted: string) =>
      (await momentBefore(files, (await existingWindow(files)).window, wanted))!;
    const entries = await primary.inProcess(({ access }) => access.audit.read({ limit: 10 }));
    const [flush, refusal] = [
      await before("database.flush_all"),
      await before(entries!.find(({ error }) => error === "NOPERM")!.id),
    ];
    expect(refusal.moment.ms - flush.moment.ms).toBeGreaterThan(2900);
    // Pruning leaves a hole at the beginning of the log, which is no gap after the entry.
    const { segments } = await listingOf(files, 1);
    for (const { name } of segments.filter(({ lastMs }) => lastMs < flush.moment.ms))
      regions.objects.delete(name);
    expect((await before("database.flush_all")).hasGapAfter).toBe(false);
  }));
