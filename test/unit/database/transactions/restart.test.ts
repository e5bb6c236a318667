// Tests that prepared transactions survive a restart of the node, with the real storage and the real log.
import { SeededRandom } from "../../../../src/base/primitives/index";
import type { ByteString } from "../../../../src/base/primitives/index";
import { Evaluator, NodeMemory, notReady } from "../../../../src/database/kv/index";
import { Participant } from "../../../../src/database/transactions/index";
import type { TransactionAnswer, TransactionRequest } from "../../../../src/database/transactions/protocol";
import { NodeHost } from "../../../../src/raft/host/index";
import { EventLoopScheduler, SystemClock } from "../../../../src/server/process/event-loop";
import { openNativeStorage } from "../../../../src/storage/engine/index";
import { TEST_ADDON, TemporaryDirectory } from "../../storage/engine/native/native-node";
import { attemptOf, preparing, putting } from "./groups";

const GROUPS = [1, 2];

/** A node alone that leads both groups. */
class Node {
  private readonly clock = new SystemClock();
  private readonly scheduler = new EventLoopScheduler();
  private readonly storage;
  private readonly host: NodeHost;
  private readonly evaluators = new Map<number, Evaluator>();
  private readonly participants = new Map<number, Participant>();

  /** `losesMessages`: the groups cannot ask one another. */
  constructor(directory: string, losesMessages = false) {
    const { clock, scheduler } = this;
    this.storage = openNativeStorage({ directory, nodeId: 1, addonPath: TEST_ADDON });
    const { storage } = this;
    this.host = new NodeHost({
      nodeId: 1,
      storage,
      scheduler,
      clock,
      random: new SeededRandom(1),
      transport: { send: () => undefined },
      failed: (error) => {
        throw error;
      },
    });
    const memory = new NodeMemory({ hotRowsBytes: 1 << 20, maxInFlightBytes: 1 << 20 });
    for (const group of GROUPS) {
      const raft = this.host.openGroup(group, [1]);
      const evaluator = new Evaluator(raft, { storage, clock, scheduler, memory });
      const participant = new Participant(evaluator, {
        group,
        storage,
        clock,
        scheduler,
        transport: {
          request: (_node, to, request, done) =>
            losesMessages || void setImmediate(() => this.participants.get(to)!.serve(request, done)),
        },
        leaderOf: () => 1,
      });
      this.evaluators.set(group, evaluator);
      this.participants.set(group, participant);
      raft.listen(evaluator.leadership);
    }
  }

  async start(): Promise<this> {
    const leading = [...this.evaluators.values()].map(
      (evaluator) =>
        new Promise<void>((resolve) => {
          evaluator.leadership.onLeading = () => resolve();
        }),
    );
    this.host.start();
    await Promise.all(leading);
    return this;
  }

  async stop(): Promise<void> {
    for (const participant of this.participants.values()) participant.stop();
    this.host.stop();
    await this.storage.close();
  }

  ask(group: number, request: TransactionRequest): Promise<TransactionAnswer> {
    return new Promise((resolve) => this.participants.get(group)!.serve(request, resolve));
  }

  /** Reads as a client does: waits while the key is locked. */
  read(
    group: number,
    key: ByteString,
  ): Promise<{ readonly value: ByteString | null; readonly hasWaited: boolean }> {
    const evaluator = this.evaluators.get(group)!;
    return new Promise((resolve) => {
      const attempt = (hasWaited: boolean): void => {
        const session = evaluator.beginCommitted();
        const header = session.header(session.database(0), key);
        if (header === notReady) return evaluator.loadThen(() => attempt(true));
        evaluator.abandon();
        resolve({ value: header?.rest ?? null, hasWaited });
      };
      attempt(false);
    });
  }
}

let directory: TemporaryDirectory;
beforeEach(() => {
  directory = new TemporaryDirectory();
});
afterEach(() => directory.remove());

test("after a restart, prepared transactions hold their locks until the groups have settled them", async () => {
  let node = await new Node(directory.path, true).start();
  const [both, half] = [attemptOf(1), attemptOf(2)];
  // The record is longer than one row.
  const long = "x".repeat(60_000);
  const effects = Array.from({ length: 50 }, (_, at) => putting(`a${at}`, long));
  expect(await node.ask(1, preparing(both, GROUPS, effects))).toMatchObject({ kind: "done" });
  expect(await node.ask(2, preparing(both, GROUPS, [putting("b", "1")]))).toMatchObject({ kind: "done" });
  expect(await node.ask(2, preparing(half, GROUPS, [putting("c", "1")]))).toMatchObject({ kind: "done" });
  await node.stop();
  node = await new Node(directory.path).start();
  const found = await Promise.all([
    node.read(1, "a0"),
    node.read(1, "a49"),
    node.read(2, "b"),
    node.read(2, "c"),
  ]);
  expect(found.map(({ hasWaited }) => hasWaited)).toEqual([true, true, true, true]);
  expect(found.map(({ value }) => value)).toEqual([long, long, "1", null]);
  await node.stop();
});
