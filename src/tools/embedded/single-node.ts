// `start`: one node for a program.
import { join } from "node:path";
import { checkDataFolder } from "./data-folder";
import type { Basalt, StartOptions } from "./entry";
import { NodeSet } from "./node-set";
import { checkIsObject, settingsOf } from "./options";

export async function start(given: StartOptions = {}): Promise<Basalt> {
  checkIsObject(given);
  const settings = settingsOf(given);
  const { options, defaults } = settings;
  checkDataFolder(options["dataDir"], 0);
  const set = await NodeSet.start(settings, (started, directory) =>
    started.add("Basalt", { options, defaults: { ...defaults, dataDir: join(directory, "data") } }),
  );
  const node = set.nodes[0]!;
  return Object.assign(
    node,
    set.controls(() => node.process.call("reset")),
  );
}
