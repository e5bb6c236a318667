// Old versions leave the disk after the retention, although nothing is written any more.
import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../support/basalt-process";
import { KvClient } from "../support/kv-client";

const MiB = 1024 * 1024;

function tableBytes(directory: string): number {
  const sizeOf = (name: string): number =>
    statSync(join(directory, "data", name), { throwIfNoEntry: false })?.size ?? 0;
  return readdirSync(join(directory, "data")).reduce(
    (sum, name) => sum + (name.endsWith(".sst") ? sizeOf(name) : 0),
    0,
  );
}

// With large write buffers, all tables stay in level 0.
test.concurrent.each(["4MiB", "32MiB"])(
  "the space of old versions comes back, with write buffers of %s",
  async (bufferBytes) => {
    const directory = temporaryDirectory("kv-space");
    const start = (retention: string): Promise<BasaltProcess> =>
      BasaltProcess.start({
        directory: directory.path,
        flags: ["--kv-port", "0", "--version-retention", retention, "--write-buffer-bytes", bufferBytes],
      });
    let server = await start("1h");
    let client = new KvClient(server.ports["kv"]!);
    try {
      const value = randomBytes(MiB).toString("latin1");
      await client.put("k", "first");
      const at = await client.timestamp();
      for (let count = 0; count < 70; count++) await client.put("k", value);
      client.close();
      await server.stop();
      expect(tableBytes(directory.path)).toBeGreaterThan(50 * MiB);

      server = await start("1s");
      client = new KvClient(server.ports["kv"]!);
      await eventually(
        20_000,
        "the tables are still large",
        () => tableBytes(directory.path) < 8 * MiB || undefined,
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
