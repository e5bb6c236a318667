// When a node writes to its mirror. test/long/router/catalog-mirror.test.ts has the real stores.
import { CatalogMirror } from "../../../../src/server/process/mirror/catalog-mirror";
import type { MirrorEntry } from "../../../../src/server/process/mirror/mirror-store";
import { startRouter } from "../../../../src/server/process/index";
import { EtcdStore } from "../../../../src/server/process/mirror/etcd-store";
import { loadOptions, routerOptions } from "../../../../src/base/config/index";
import { createLogger } from "../../../../src/base/observability/index";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function newMirror() {
  const written: string[] = [];
  const state = { isDown: false, changed: (): void => undefined };
  const write =
    (kind: string) =>
    ({ version }: MirrorEntry) =>
      state.isDown
        ? Promise.reject(new Error("down"))
        : Promise.resolve(void written.push(`${kind} ${version}`));
  const store = {
    addVersion: write("version"),
    setRoutes: write("routes"),
    close: jest.fn(() => Promise.reject(new Error("down"))),
  };
  const shard = { leader: "1" as string | null, current_replicas: ["1"] };
  const all = { cluster_id: "cluster", version: 1, shards: [shard] };
  const engine = {
    catalog: { version: 1 },
    watch({ changed }: typeof state) {
      state.changed = changed;
      return jest.fn();
    },
  };
  const logger = { info: jest.fn(), warn: jest.fn() };
  const mirror = new CatalogMirror({
    open: () => Promise.resolve(store),
    name: "mirror",
    engine,
    describer: { all, ofCatalog: () => ({}) },
    logger,
  } as never);
  const change = (): void => {
    engine.catalog = { version: ++all.version };
    state.changed();
  };
  const writtenIn = (seconds: number) =>
    jest.advanceTimersByTimeAsync(seconds * 1000).then(() => written.splice(0));
  return { mirror, state, store, shard, logger, change, writtenIn };
}

test("routes are written for a new leader and once a minute, but not for lag or without a leader", async () => {
  const { shard, writtenIn } = newMirror();
  expect(await writtenIn(2)).toEqual(["version 1", "routes 1"]);
  shard.current_replicas = [];
  expect(await writtenIn(2)).toEqual([]);
  shard.leader = null;
  expect(await writtenIn(2)).toEqual([]);
  shard.leader = "2";
  expect(await writtenIn(2)).toEqual(["routes 1"]);
  expect(await writtenIn(70)).toEqual(["version 1", "routes 1"]);
});

test("the current version is repeated even if leaders change more often than that", async () => {
  const { shard, writtenIn } = newMirror();
  await writtenIn(40);
  shard.leader = "2";
  expect(await writtenIn(40)).toContain("version 1");
});

test("a mirror that was down gets every version, and causes one warning", async () => {
  const { mirror, state, logger, change, writtenIn } = newMirror();
  state.isDown = true;
  change();
  change();
  await writtenIn(3);
  expect(mirror).toMatchObject({ publishedVersion: 0, failuresTotal: 3 });
  state.isDown = false;
  expect(await writtenIn(2)).toEqual(["version 1", "version 2", "version 3", "routes 3"]);
  expect([mirror.publishedVersion, logger.warn.mock.calls.length, logger.info.mock.calls.length]).toEqual([
    3, 1, 1,
  ]);
});

test("a stop closes the store, and ends all writes and warnings", async () => {
  const { mirror, store, logger, change, writtenIn } = newMirror();
  await writtenIn(1);
  change();
  mirror.stop();
  expect([await writtenIn(70), store.close.mock.calls.length, logger.warn.mock.calls]).toEqual([[], 1, []]);
});

test("a router whose mirror cannot be read says so", async () => {
  jest.useRealTimers();
  jest.spyOn(EtcdStore.prototype, "routes").mockRejectedValue(new Error("no quorum"));
  const flags = Object.entries({
    catalogMirror: "etcd://127.0.0.1:1",
    routerPort: "0",
    routerMetricsPort: "off",
  }).map(([key, text]) => ({ key, text, place: key }));
  const logger = createLogger("silent");
  const warn = jest.spyOn(logger, "warn");
  const router = await startRouter(loadOptions(routerOptions, { flags, environment: {} }, jest.fn()), logger);
  await router.stop();
  expect(warn.mock.calls[0]![0]).toEqual({ problem: expect.stringContaining("cannot be read: no quorum") });
});
