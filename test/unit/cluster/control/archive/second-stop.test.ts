// The cluster has gone on to a second archive, and the first one does not know yet that it is stopped.
import { ArchiveFiles, existingWindow, writeWindow } from "../../../../../src/storage/archive-files/index";
import type { ArchivePlace } from "../../../../../src/storage/archive-files/index";
import type { Scheduler } from "../../../../../src/base/primitives/index";
import { BareCluster } from "../../../../sim/recovery/bare-cluster";
import { MemoryObjects } from "../../../../sim/storage/memory-objects";

const PLACE = { endpoint: "", keyFile: "", keepMs: 3_600_000, maxWaitingBytes: 1 << 30 };

class Store {
  state: "well" | "failing" | "silent" = "well";
  private readonly objects = new Map<string, Buffer>();
  readonly files = new ArchiveFiles(new MemoryObjects(this.objects), "/archive");

  filesFor(life: Scheduler): ArchiveFiles {
    const arrives = () =>
      new Promise<void>((resolve, reject) => {
        if (this.state === "well") life.after(200, resolve);
        if (this.state === "failing") life.after(1, () => reject(new Error("access denied")));
      });
    return new ArchiveFiles(new MemoryObjects(this.objects, arrives), "/archive");
  }

  readonly isMarked = async () => (await existingWindow(this.files)).window.keeper?.hasStopped === true;
}

const stop = (cluster: BareCluster) => cluster.ask(cluster.member(1).address, "stopArchive", {});

function withTwoArchives(script: (cluster: BareCluster, first: Store, second: Store) => Promise<void>) {
  const [first, second] = [new Store(), new Store()];
  const archiveFor = (life: Scheduler) => (place: ArchivePlace) =>
    Promise.resolve((place.target === "/first" ? first : second).filesFor(life));
  const cluster = new BareCluster({ nodes: 1, archiveFor });
  const start = (target: string) =>
    cluster.ask(cluster.member(1).address, "startArchive", { ...PLACE, target });
  return cluster.run(async () => {
    await cluster.found();
    await start("/first");
    first.state = "failing";
    await stop(cluster);
    await start("/second");
    await script(cluster, first, second);
  });
}

test("both archives get their marks, also after a restart", () =>
  withTwoArchives(async (cluster, first, second) => {
    const { isOn, notes } = await stop(cluster);
    cluster.member(1).end("powerLoss");
    await cluster.found();
    first.state = "well";
    await cluster.sleep(15_000);
    expect([isOn, await first.isMarked(), await second.isMarked()]).toEqual([false, true, true]);
    expect(notes).toEqual([expect.stringContaining("/first")]);
  }));

test.each(["failing", "silent"] as const)(
  "the second archive stops while its store is %s, and each gets its mark by itself",
  (state) =>
    withTwoArchives(async (cluster, first, second) => {
      await cluster.sleep(15_000);
      second.state = state;
      const { isOn, notes } = await stop(cluster);
      expect([isOn, notes.length]).toEqual([false, 2]);
      cluster.member(1).end("powerLoss");
      second.state = "well";
      await cluster.found();
      await cluster.sleep(15_000);
      expect([await first.isMarked(), await second.isMarked()]).toEqual([false, true]);
      first.state = "well";
      await cluster.sleep(15_000);
      expect(await first.isMarked()).toBe(true);
      expect(cluster.member(1).node!.cluster!.archiving.stopped.unmarked).toEqual([]);
    }),
);

test("at level 9, the second archive stays on", () =>
  withTwoArchives(async (cluster) => {
    const { archiving } = cluster.member(1).node!.cluster!;
    jest.spyOn(archiving["options"].level, "use").mockReturnValue(false);
    await expect(stop(cluster)).rejects.toThrow(/stays on.*basalt upgrade finish/);
    expect(archiving.setting?.target).toBe("/second");
  }));

test.each(["first", "second"])(
  "a node starts without writes if a standby of the %s archive has been promoted",
  (which) =>
    withTwoArchives(async (cluster, first, second) => {
      const store = which === "first" ? first : second;
      store.state = "failing";
      if (store === second) await stop(cluster);
      const member = cluster.member(1);
      member.end("powerLoss");
      const { window, version } = await existingWindow(store.files);
      await writeWindow(store.files, { ...window, successor: "ticket" }, version);
      store.state = "well";
      member.boot();
      await cluster.until("it runs", () => member.node !== undefined);
      expect(await cluster.send(member, "SET k 1")).toMatchObject({ code: "READONLY" });
    }),
);
