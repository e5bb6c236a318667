// A standby's rows can be ahead of its closed time. A scan must not show them only because it fits into one page.
import { LoneRegions } from "../../../sim/standby/lone-regions";

test("a long scan of a standby has every key that a short one has shown", () =>
  LoneRegions.run(1, async (regions) => {
    const { primary } = regions;
    const put = (key: string) =>
      primary.inProcess(
        ({ ordered }) =>
          new Promise((done) =>
            ordered.keys.write({ key, value: "1" }, primary.clock.monotonicMs() + 5000, done),
          ),
      );
    await Promise.all(Array.from({ length: 600 }, (_, at) => put(`a${at}`)));
    const standby = await regions.addStandby();
    const showsLast = (start: string) =>
      standby.ask(
        ({ node }) =>
          new Promise((done) =>
            node.ordered.keys.scan(
              { start, end: "", limit: 1000 },
              standby.lone.clock.monotonicMs() + 5000,
              (result) => done(result.kind === "done" ? result.value.at(-1)?.key === "z" : result),
            ),
          ),
      );
    await regions.pause(20_000);
    // A prepared transaction holds the closed time back in the same way.
    const unfinished = standby.running!.standby!["groups"]["unfinished"];
    const holding = jest.spyOn(unfinished, "firstOpenMs", "get").mockReturnValue(0);
    await put("z");
    await regions.pause(20_000);
    expect([await showsLast("z"), await showsLast("")]).toEqual([false, false]);
    holding.mockRestore();
    await regions.pause(20_000);
    expect([await showsLast("z"), await showsLast("")]).toEqual([true, true]);
  }));
