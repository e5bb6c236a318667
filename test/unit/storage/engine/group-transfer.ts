// Copies a group from one storage to another, as the raft host does. Works for both implementations. This file is
// shared by tests and holds no test.
import { BasaltError } from "../../../../src/base/primitives/index";
import type { SnapshotDescription } from "../../../../src/storage/engine/group-snapshot";
import type { Storage } from "../../../../src/storage/engine/types";
import type { MemoryStorage } from "../../../sim/storage/memory-storage";

/** Makes a call and waits for its answer. */
export type Ask = <T>(call: (done: (answer: T) => void) => void) => Promise<T>;

export interface Side {
  readonly storage: Storage;
  readonly ask: Ask;
}

export function nativeSide(storage: Storage): Side {
  return { storage, ask: (call) => new Promise(call) };
}

export function memorySide(storage: MemoryStorage): Side {
  return {
    storage,
    ask: (call) =>
      new Promise((resolve) => {
        call(resolve);
        storage.runAll();
      }),
  };
}

/** Throws an answer that is an error. */
export function accepted<T>(answer: T | BasaltError): T {
  if (answer instanceof BasaltError) throw answer;
  return answer;
}

export async function exportGroup({ storage, ask }: Side, group: number): Promise<SnapshotDescription> {
  return accepted(
    await ask<SnapshotDescription | BasaltError>((done) => storage.groupSnapshots.export(group, {}, done)),
  );
}

/** Sends the bytes that the receiver lacks, at most `chunks` times `chunkBytes`. */
export async function sendSnapshot(
  from: Side,
  to: Side,
  description: SnapshotDescription,
  chunkBytes: number,
  chunks = Infinity,
): Promise<void> {
  const { id, files } = description;
  const received = accepted(
    await to.ask<readonly number[] | BasaltError>((done) =>
      to.storage.groupSnapshots.receive(description, done),
    ),
  );
  for (const [file, { bytes }] of files.entries()) {
    for (let offset = received[file]!; offset < bytes && chunks > 0; chunks--) {
      const at = offset;
      const chunk = accepted(
        await from.ask<Uint8Array | BasaltError>((done) =>
          from.storage.groupSnapshots.readChunk(id, file, at, chunkBytes, done),
        ),
      );
      accepted(
        await to.ask<BasaltError | undefined>((done) =>
          to.storage.groupSnapshots.writeChunk(id, file, at, chunk, done),
        ),
      );
      offset += chunk.length;
    }
  }
}

/** Returns the code of the error, or undefined. */
export async function verifySnapshot({ storage, ask }: Side, id: number): Promise<string | undefined> {
  return (await ask<BasaltError | undefined>((done) => storage.groupSnapshots.verify(id, done)))?.code;
}
