// Runs the chart against a real control plane. kubernetes/ has the steps, and the stand-in for the kubelet.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { checker, run } from "./programs";

/** Nothing in them reaches another machine, or outlives the program. */
const NAMESPACES = ["unshare", "--map-root-user", "--net", "--mount-proc", "--pid", "--kill-child"];

test("a release is installed, upgraded, drained, repaired, resized and uninstalled, and its clients see no error", () => {
  for (const name of ["kube-apiserver", "helm", "weed"] as const) checker(name);
  const { path, remove } = temporaryDirectory("kubernetes");
  try {
    const output = run(path, [
      ...NAMESPACES,
      process.execPath,
      join(__dirname, "kubernetes", "chart-life.js"),
      path,
    ]);
    process.stdout.write(output);
    expect(output).toContain("passed: uninstall");
  } catch (error) {
    for (const log of readdirSync(path).filter((name) => name.endsWith(".log")))
      process.stderr.write(`════ ${log}\n${readFileSync(join(path, log), "utf8").slice(-4000)}`);
    throw error;
  } finally {
    remove();
  }
});
