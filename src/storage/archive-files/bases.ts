// A base is a snapshot of a shard as one file: its description, and then the bytes of its tables.
import { BasaltError, crc32c } from "../../base/primitives/index";
import { decodeSnapshotDescription, encodeSnapshotDescription } from "../engine/index";
import type { SnapshotDescription, Storage } from "../engine/index";
import type { ArchiveFiles } from "./archive-files";
import { fileName } from "./file-names";

type Snapshots = Storage["groupSnapshots"];

const FRAME_BYTES = 1024 * 1024;

/** Uploads an exported snapshot, and returns its size. `paced` runs each read, and throws a BasaltError once the storage must be left alone. */
export async function writeBase(
  files: ArchiveFiles,
  snapshots: Pick<Snapshots, "readChunk">,
  description: SnapshotDescription,
  history: number,
  paced: (read: () => Promise<Uint8Array>) => Promise<Uint8Array>,
): Promise<number> {
  const { id, group, applied } = description;
  async function* frames(): AsyncGenerator<Buffer> {
    yield encodeSnapshotDescription(description);
    for (const [file, { bytes, checksum }] of description.files.entries()) {
      let crc = 0;
      for (let offset = 0; offset < bytes; offset += FRAME_BYTES) {
        const chunk = await paced(() =>
          outcomeOf((done) => snapshots.readChunk(id, file, offset, FRAME_BYTES, done)),
        );
        crc = crc32c(chunk, 0, chunk.length, crc);
        yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
      }
      // Otherwise only a restore would notice the damage, when the older bases may be gone.
      if (crc !== checksum)
        throw new BasaltError(
          "SNAPSHOT_DAMAGED",
          "The disk of the leader has damaged its copy of the shard.",
        );
    }
  }
  const size = description.files.reduce((sum, { bytes }) => sum + bytes, 0);
  await files.write(
    fileName(group, "bases", { history, first: 1, last: applied.index, lastMs: applied.hlcMs }),
    frames(),
    size,
  );
  return size;
}

/** Hands a base to the storage, which checks it. `GroupSnapshots.restore` can follow. */
export async function receiveBase(
  files: ArchiveFiles,
  name: string,
  snapshots: Snapshots,
  received: (bytes: number) => void,
): Promise<SnapshotDescription> {
  let description: SnapshotDescription | undefined;
  let [file, offset] = [0, 0];
  for await (const frame of files.read(name)) {
    if (description === undefined) {
      const first = decodeSnapshotDescription(frame);
      description = first;
      await outcomeOf((done) => snapshots.receive(first, done));
      continue;
    }
    const { id, files: tables } = description;
    while (offset === tables[file]?.bytes) [file, offset] = [file + 1, 0];
    await outcomeOf((done) => snapshots.writeChunk(id, file, offset, frame, done));
    offset += frame.length;
    received(frame.length);
  }
  if (description === undefined) throw files.damaged(name, "it is empty");
  const { id } = description;
  await outcomeOf((done) => snapshots.verify(id, done));
  return description;
}

/** The result of a call of `GroupSnapshots`, as a promise. */
export function outcomeOf<T>(call: (done: (result: T | BasaltError) => void) => unknown): Promise<T> {
  return new Promise((resolve, reject) =>
    call((result) => (result instanceof BasaltError ? reject(result) : resolve(result))),
  );
}
