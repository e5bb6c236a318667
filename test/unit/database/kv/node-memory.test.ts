// Tests the memory that the groups of a node share: writes in flight, and rows in memory.
import { NodeMemory } from "../../../../src/database/kv/index";
import type { AgingRows, InFlightGroup } from "../../../../src/database/kv/node-memory";

class Group implements InFlightGroup {
  inFlightBytes = 0;
  relieved = 0;

  constructor(private readonly memory: NodeMemory) {}

  propose(bytes: number): void {
    this.inFlightBytes += bytes;
    this.memory.inFlightBytes += bytes;
  }

  apply(bytes: number): void {
    this.propose(-bytes);
    this.memory.freed();
  }

  relieve(): void {
    this.relieved++;
  }
}

class Rows implements AgingRows {
  readonly heldBytes = 0;
  bytes = 0;
  oldBytes = 0;
  allowedBytes = 0;
  isDue = false;
  /** The old generation has rows that are not applied. */
  isHeld = false;

  constructor(private readonly memory: NodeMemory) {}

  add(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes < this.allowedBytes || this.isHeld) return;
    if (this.isDue) this.age();
    this.memory.allowanceUsed();
  }

  shareHeap(): void {}

  age(): void {
    this.isDue = this.isHeld;
    if (this.isDue) return;
    this.oldBytes = this.bytes;
    this.bytes = 0;
  }
}

function newMemory(groups: number): { memory: NodeMemory; groups: Group[]; rows: Rows[] } {
  const memory = new NodeMemory({ hotRowsBytes: 64_000, maxInFlightBytes: 1000 });
  const members = Array.from({ length: groups }, () => [new Group(memory), new Rows(memory)] as const);
  for (const [group, rows] of members) memory.join(group, rows);
  return { memory, groups: members.map(([group]) => group), rows: members.map(([, rows]) => rows) };
}

describe("writes in flight", () => {
  test("a group alone may use the whole limit, and goes on when half of it is free", () => {
    const { memory, groups } = newMemory(1);
    const [group] = groups as [Group];
    group.propose(999);
    expect(memory.isCongested(group)).toBe(false);
    group.propose(1);
    expect(memory.isCongested(group)).toBe(true);
    memory.awaitRelief(group);
    group.apply(500);
    expect(group.relieved).toBe(0);
    group.apply(1);
    group.apply(1);
    expect(group.relieved).toBe(1);
  });

  test("a group that is stuck does not stop the others, but their total is limited", () => {
    const { memory, groups } = newMemory(4);
    const [stuck, ...others] = groups as [Group, ...Group[]];
    stuck.propose(1000);
    expect(memory.isCongested(stuck)).toBe(true);
    for (const group of others) {
      expect(memory.isCongested(group)).toBe(false);
      while (!memory.isCongested(group)) group.propose(50);
    }
    expect(memory.inFlightBytes).toBeLessThanOrEqual(2000);
    memory.awaitRelief(others[0]!);
    others[0]!.apply(200);
    expect(others[0]!.relieved).toBe(1);
  });

  test("a group that waits goes on when another one has made room", () => {
    const { memory, groups } = newMemory(2);
    const [one, other] = groups as [Group, Group];
    one.propose(600);
    other.propose(600);
    memory.awaitRelief(one);
    other.apply(600);
    expect(one.relieved).toBe(0);
    one.apply(101);
    expect(one.relieved).toBe(1);
    one.propose(499);
    memory.awaitRelief(one);
    one.apply(998);
    memory.leave(one, {
      bytes: 0,
      allowedBytes: 0,
      heldBytes: 0,
      isDue: false,
      age: () => undefined,
      shareHeap: () => undefined,
    });
    expect(memory.isCongested(other)).toBe(false);
  });
});

describe("hot rows", () => {
  test("a busy group uses the memory that idle groups leave", () => {
    const { rows } = newMemory(10);
    const [busy, idle] = rows as [Rows, Rows];
    idle.add(1000);
    while (busy.oldBytes === 0) busy.add(100);
    expect(busy.oldBytes).toBeGreaterThan(30_000 - 1000 - 100);
    // The idle group's rows are in the old generation, too, and the next one drops them.
    expect(idle).toMatchObject({ bytes: 0, oldBytes: 1000 });
    do busy.add(100);
    while (busy.bytes > 0);
    expect(idle.oldBytes).toBe(0);
  });

  test("all groups together stay below half of the limit, whichever of them grow", () => {
    const { rows } = newMemory(7);
    let most = 0;
    for (let step = 0; step < 5000; step++) {
      rows[(step * step) % 7]!.add(1 + (step % 90));
      most = Math.max(
        most,
        rows.reduce((sum, { bytes }) => sum + bytes, 0),
      );
    }
    expect(most).toBeGreaterThan(31_000);
    expect(most).toBeLessThanOrEqual(32_000 + 7 * 90);
  });

  test("a group that cannot begin a new generation yet does so as soon as it can", () => {
    const { rows } = newMemory(2);
    const [slow, busy] = rows as [Rows, Rows];
    slow.add(10_000);
    slow.isHeld = true;
    while (busy.oldBytes === 0) busy.add(100);
    expect(slow).toMatchObject({ bytes: 10_000, isDue: true });
    slow.isHeld = false;
    slow.add(1);
    expect(slow).toMatchObject({ bytes: 0, oldBytes: 10_001, isDue: false });
  });
});
