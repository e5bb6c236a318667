// The parts of a group snapshot that were received, on the disk of the in-memory twin.
import { crc32c } from "../../../src/base/primitives/index";
import type { BasaltError, SeededRandom } from "../../../src/base/primitives/index";
import { snapshotError } from "../../../src/storage/engine/group-snapshot";
import type { SnapshotDescription } from "../../../src/storage/engine/group-snapshot";

export class ReceivedSnapshot {
  /** The bytes of each file so far. */
  private readonly files: Buffer[];
  /** Whether all files were checked and synced. A new process has to check them again. */
  isVerified = false;
  private isSynced = false;

  constructor(readonly description: SnapshotDescription) {
    this.files = description.files.map(() => Buffer.alloc(0));
  }

  get received(): number[] {
    return this.files.map((file) => file.length);
  }

  get contents(): readonly Buffer[] {
    return this.files;
  }

  /** Returns false if the bytes do not continue the file. */
  append(file: number, offset: number, bytes: Uint8Array): boolean {
    const before = this.files[file];
    const expected = this.description.files[file];
    if (!before || !expected || offset !== before.length || offset + bytes.length > expected.bytes)
      return false;
    this.files[file] = Buffer.concat([before, bytes]);
    return true;
  }

  verify(): BasaltError | undefined {
    const { files } = this.description;
    if (files.some(({ bytes }, at) => this.files[at]!.length < bytes)) {
      return snapshotError("SNAPSHOT_INCOMPLETE", "Parts of the snapshot are missing; nothing was restored.");
    }
    const damaged = files.flatMap(({ checksum }, at) => (crc32c(this.files[at]!) === checksum ? [] : [at]));
    for (const at of damaged) this.files[at] = Buffer.alloc(0);
    if (damaged.length > 0) {
      return snapshotError(
        "SNAPSHOT_DAMAGED",
        `${damaged.length} of ${files.length} received files have a wrong checksum and were deleted. Send them again.`,
      );
    }
    this.isVerified = true;
    this.isSynced = true;
    return undefined;
  }

  /** After a power loss, the end of a file that was not synced is missing or consists of zeros. */
  losePower(random: SeededRandom): void {
    if (this.isSynced) return;
    this.files.forEach((file, at) => {
      const kept = random.between(0, file.length);
      this.files[at] = random.chance(0.5) ? file.subarray(0, kept) : Buffer.from(file).fill(0, kept);
    });
  }
}
