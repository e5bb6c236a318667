// How a new group gets empty slots and the rows that every group has, while clients use the others.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { PLAIN_DATABASE, PLAIN_PHYSICAL, Watcher } from "../../../../../src/database/kv/index";
import {
  AbandonedSlots,
  RoutePlacement,
  ShardCatalog,
  SharedRowCopies,
} from "../../../../../src/cluster/control/index";
import { emptySlots } from "../../../../../src/cluster/control/catalog/empty-slots";
import { OWNERSHIP_KEY } from "../../../../../src/cluster/control/catalog/released-slots";
import { addGroup } from "../../../../../src/database/routing/index";
import {
  MetaField,
  ValueEncoding,
  ValueType,
  metaKey,
  u16String,
} from "../../../../../src/storage/engine/index";
import { KvNode } from "../../../database/kv/kv-node";

const LIBRARIES = metaKey(MetaField.library);
const SCRIPT = `${metaKey(MetaField.script)}digest`;

/** A node with group 1. Group 2 is added by the test. Each group has a storage of its own. */
class GrowingNode {
  readonly groups = [new KvNode(), new KvNode({ group: 2 })] as const;
  readonly sites = this.groups.map(({ evaluator, group }) => ({
    group: group.id,
    evaluator,
    leader: 1,
    term: 1,
  }));
  readonly catalog: ShardCatalog;
  readonly placement: RoutePlacement;
  readonly copies: SharedRowCopies;

  constructor() {
    const [{ storage: first, scheduler, evaluator }, { storage: second }] = this.groups;
    const storageOf = (group: number): typeof first => (group === 1 ? first : second);
    const storage: Pick<typeof first, "get" | "scan" | "readApplied"> = {
      get: (group, key, tier) => storageOf(group).get(group, key, tier),
      scan: (group, request, tier) => storageOf(group).scan(group, request, tier),
      readApplied: (group) => storageOf(group).readApplied(group),
    };
    this.catalog = new ShardCatalog({ storage: first, scheduler, evaluator, group: 1 });
    void this.catalog.start();
    const { routes } = this.catalog;
    this.placement = new RoutePlacement(routes, this.sites, storage, this.catalog, scheduler);
    const refresh = (): void => this.placement.refresh();
    routes.watch({ changed: refresh, replaced: refresh });
    this.copies = new SharedRowCopies({ sites: this.sites, routes, storage, scheduler });
    this.copies.start();
    new AbandonedSlots({ sites: this.sites, catalog: this.catalog, evaluator, storage, scheduler }).start();
  }

  async pass(): Promise<void> {
    for (const node of this.groups) {
      node.settle();
      node.scheduler.pass(200);
      node.loadAll();
    }
    for (let promises = 0; promises < 10; promises++) await Promise.resolve();
  }

  async emptyAmong(slots: readonly number[]): Promise<readonly number[]> {
    const [{ evaluator }] = this.groups;
    const empty: number[] = [];
    evaluator.longWrites.run(function* (session) {
      empty.push(
        ...(yield* emptySlots(
          evaluator,
          session,
          slots.toSorted((a, b) => a - b),
        )),
      );
    }, jest.fn());
    for (let time = 0; time < 30; time++) await this.pass();
    return empty;
  }

  put(key: string): void {
    const session = this.groups[0].evaluator.beginLatest();
    const header = { type: ValueType.string, encoding: ValueEncoding.inline, expiryMs: 0 } as const;
    session.putHeader(0, key, { ...header, versionMs: 1, versionCounter: 0, length: 1, rest: "v" });
    this.groups[0].evaluator.finish();
  }
}

test("a new group gets the shared rows, and may have the slots without keys and watched keys", async () => {
  const node = new GrowingNode();
  const [{ evaluator }, second] = node.groups;
  const [stored, watched, free] = ["stored", "watched", "free"];
  node.put(stored);
  const session = evaluator.beginLatest();
  session.put(LIBRARIES, "version 1");
  session.put(`${LIBRARIES}lib`, "code");
  session.put(SCRIPT, "script");
  evaluator.watches.watch(new Watcher(), { logical: 0, physical: 0, userKey: watched, seen: null });
  evaluator.finish();
  await node.pass();

  const { version } = node.catalog.routes.catalog;
  void node.catalog.writer.change(version, (catalog) => addGroup(catalog, [1]));
  const slots = [stored, watched, free].map((key) => slotOfString(key));
  expect(await node.emptyAmong(slots)).toEqual([slotOfString(free)]);
  expect(node.copies.areSettled).toBe(true);
  const copied = [LIBRARIES, `${LIBRARIES}lib`, SCRIPT].map((key) => second.storage.get(2, key, "anywhere"));
  expect(copied).toEqual(["version 1", "code", "script"]);
});

test("a slot stays in its group if it has only plain rows, or a transaction watches one", async () => {
  const node = new GrowingNode();
  const [{ evaluator }] = node.groups;
  const slots = [1, 2, 3, 4, 5, 6, 7];
  const [crowded, item, indexed, streamed, state, watched] = slots.map(u16String);
  const session = evaluator.beginLatest();
  for (let at = 0; at < 250; at++) {
    session.put(`\x12\0\0\0\x01${crowded}${at}`, "item");
    session.put(`\x14\0\0\0\x01${at}${at === 99 ? streamed : crowded}`, "record");
  }
  session.put(`\x12\0\0\0\x02${item}key`, "item");
  session.put(`\x13\0\0\0\x03keys${indexed}`, "");
  session.put(`\x23${state}12345678`, "state");
  const key = {
    logical: PLAIN_DATABASE,
    physical: PLAIN_PHYSICAL,
    userKey: `\x23${watched}12345678`,
    seen: null,
  };
  evaluator.watches.watch(new Watcher(true), key);
  evaluator.finish();
  await node.pass();
  expect(await node.emptyAmong(slots)).toEqual([7]);
});

test("an old release of slots is also undone if the replica applies it late", async () => {
  const node = new GrowingNode();
  const [{ evaluator, scheduler }] = node.groups;
  evaluator.beginLatest().put(OWNERSHIP_KEY, `\x01${"\0".repeat(7)}\x02\0\0\0\x02\x80${"\0".repeat(2047)}`);
  evaluator.finish();
  node.sites[0]!.term++;
  for (let time = 0; time < 5; time++) scheduler.pass(200);
  await node.pass();
  node.sites[0]!.term--;
  for (let time = 0; time < 10; time++) await node.pass();
  expect(node.catalog.routes.catalog.routes).toMatchObject([{ id: 2, start: 0, end: 16384, group: 1 }]);
});

test("a new group counts as one of all groups from the evaluation of its creation on, and has no libraries before its copy", async () => {
  const node = new GrowingNode();
  const { placement, catalog } = node;
  await node.pass();
  expect(placement.areAllGroups([1])).toBe(true);
  void catalog.writer.change(catalog.routes.catalog.version, (present) => addGroup(present, [1]));
  expect([placement.areAllGroups([1]), placement.hasSharedRows(2)]).toEqual([false, false]);
  for (let time = 0; time < 30; time++) {
    await node.pass();
    expect(placement.areAllGroups([1])).toBe(false);
  }
  expect([placement.areAllGroups([1, 2]), placement.hasSharedRows(2)]).toEqual([true, true]);
});

test("the copy replaces rows that a node of the first release has written into the new group", async () => {
  const node = new GrowingNode();
  const [first, second] = node.groups;
  for (const { evaluator } of node.groups) {
    const session = evaluator.beginLatest();
    session.put(LIBRARIES, "version 2");
    session.put(`${LIBRARIES}second`, "code");
    if (evaluator === first.evaluator) session.put(`${LIBRARIES}first`, "code");
    evaluator.finish();
  }
  await node.pass();
  void node.catalog.writer.change(node.catalog.routes.catalog.version, (catalog) => addGroup(catalog, [1]));
  for (let time = 0; time < 30; time++) await node.pass();
  expect(second.storage.get(2, `${LIBRARIES}first`, "anywhere")).toBe("code");
});
