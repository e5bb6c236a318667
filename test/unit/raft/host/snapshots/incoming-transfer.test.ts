// A member that receives a snapshot.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { IncomingTransfer } from "../../../../../src/raft/host/snapshots/incoming-transfer";
import { PendingCalls } from "../../../../../src/raft/host/snapshots/pending-calls";
import { MemoryDisk } from "../../../../sim/storage/memory-disk";
import { MemoryStorage } from "../../../../sim/storage/memory-storage";

/** More than a member keeps while it waits for another chunk. */
const FILES = 200;

test("a snapshot arrives although many later chunks have overtaken the next one", () => {
  const storage = new MemoryStorage(new MemoryDisk(), { nodeId: 2, driver: { random: new SeededRandom(1) } });
  const { groupSnapshots } = storage;
  const files = Array.from({ length: FILES }, () => ({ family: 1, bytes: 1, checksum: 0 }));
  groupSnapshots.receive = (_, done): void => done(files.map(() => 0));
  groupSnapshots.writeChunk = (_id, _file, _offset, _bytes, done): void => done(undefined);
  groupSnapshots.verify = (_, done): void => done(undefined);
  let completed = 0;
  const transfer = new IncomingTransfer(
    {
      from: 1,
      term: 1,
      description: {
        group: 1,
        id: 7,
        applied: { index: 9, term: 1, hlcMs: 0, hlcCounter: 0 },
        files,
      },
      configuration: {
        index: 0,
        state: { voters: [1, 2], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
      },
    },
    0,
    {
      storage,
      calls: new PendingCalls(),
      send: () => undefined,
      receiving: () => undefined,
      wrote: () => undefined,
      complete: () => void completed++,
      failed: (_, reason) => {
        throw new Error(reason);
      },
    },
  );
  transfer.offered(transfer.offer, 1);
  const chunk = (position: number): void =>
    transfer.chunk({
      kind: "chunk",
      group: 1,
      id: 7,
      round: 0,
      term: 0,
      position,
      configuration: Buffer.alloc(0),
      bytes: Buffer.alloc(1),
    });
  for (let position = 1; position < FILES; position++) chunk(position);
  // The leader sends everything again that the member did not keep.
  for (let position = 0; position < FILES; position++) chunk(position);
  expect(completed).toBe(1);
});
