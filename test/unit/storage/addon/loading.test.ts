import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addonPath, loadAddon } from "../../../../src/storage/addon/native-addon";

test("an addon stays usable after a build has removed its file", () => {
  const folder = mkdtempSync(join(tmpdir(), "basalt-addon-"));
  const path = join(folder, "basalt.node");
  symlinkSync(addonPath("basalt"), path);
  const addon = loadAddon(path);
  rmSync(folder, { recursive: true });
  expect(loadAddon(path)).toBe(addon);
});
