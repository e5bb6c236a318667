// Old versions leave the disk after the retention, although nothing is written any more.
import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../support/cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { KvClient } from "../../../support/processes/kv-client";

const MiB = 1024 * 1024;

function bytesIn(folder: string): number {
  const sizeOf = (name: string): number => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0;
  return readdirSync(folder).reduce((sum, name) => sum + sizeOf(name), 0);
}

test.concurrent.each([
  // Large values lie in the log, which keeps its last entries.
  { folder: "log", valueBytes: MiB, bufferBytes: "4MiB", leftBytes: 32 * MiB },
  // With large write buffers, all tables stay in level 0.
  { folder: "data", valueBytes: 8000, bufferBytes: "32MiB", leftBytes: 8 * MiB },
])(
  "the space of old versions comes back in $folder/",
  async ({ folder, valueBytes, bufferBytes, leftBytes }) => {
    const directory = temporaryDirectory("kv-space");
    const start = (retention: string): Promise<BasaltProcess> =>
      BasaltProcess.start({
        directory: directory.path,
        flags: ["--kv-port", "0", "--version-retention", retention, "--write-buffer-bytes", bufferBytes],
      });
    let server = await start("1h");
    let client = new KvClient(server.ports["kv"]!);
    try {
      const value = randomBytes(valueBytes).toString("latin1");
      await client.put("k", "first");
      const at = await client.timestamp();
      for (let count = 0; count < 70; count++)
        await Promise.all(Array.from({ length: MiB / valueBytes }, () => client.put("k", value)));
      client.close();
      await server.stop();
      expect(bytesIn(join(directory.path, folder))).toBeGreaterThan(50 * MiB);

      server = await start("1s");
      client = new KvClient(server.ports["kv"]!);
      // The log drops the entries of an earlier process only after further writes.
      for (let count = 0; count < 24; count++) await client.put("k", value);
      await eventually(
        60_000,
        "the files are still large",
        () => bytesIn(join(directory.path, folder)) < leftBytes || undefined,
      );
      expect((await client.get("k")).value === value).toBe(true);
      expect(await client.get("k", at)).toEqual({
        status: "FAILED_PRECONDITION",
        details: "read timestamp has been compacted",
      });
    } finally {
      client.close();
      await server.kill();
      directory.remove();
    }
  },
);
