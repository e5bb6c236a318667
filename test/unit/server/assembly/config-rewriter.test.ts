// CONFIG REWRITE of several clients at once.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ServerConfig } from "../../../../src/base/config/index";
import { configRewriter } from "../../../../src/server/assembly/configured-settings";

test("two clients can send CONFIG REWRITE at the same time, and both changes are kept", async () => {
  const directory = mkdtempSync(join(tmpdir(), "basalt-rewriter-"));
  const configFile = join(directory, "basalt.toml");
  writeFileSync(configFile, "max-clients = 5\n");
  const rewrite = configRewriter({ configFile } as ServerConfig)!;
  const changes = [
    { name: "max-clients", isOption: true, value: "6" },
    { name: "timeout", isOption: false, value: "9" },
  ];
  expect(await Promise.all(changes.map((change) => rewrite([change])))).toEqual([undefined, undefined]);
  expect(readFileSync(configFile, "utf8")).toBe('max-clients = "6"\n\n[redis]\ntimeout = "9"\n');
  rmSync(directory, { recursive: true });
});
