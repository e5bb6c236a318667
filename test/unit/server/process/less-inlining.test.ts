// A node that starts under load changes V8's limits while the compiler works on another thread.
import { spawnSync } from "node:child_process";

/** Runs in a process of its own. Each round has new code, with functions that only the higher limits let V8 inline. */
function changeWhileCompiling(inlineLess: () => void, setFlags: (flags: string) => void): void {
  const body = "x = (x * 31 + 7) % 1009;".repeat(25);
  const parts = ["a", "b", "c", "d", "e"].map((name) => `function ${name}(x) { ${body} return x; }`).join("");
  for (let round = 0; round < 150; round++) {
    const hot: (x: number) => number = (0, eval)(
      `(() => { ${parts} return (x) => a(x) + b(x) + c(x) + d(x) + e(x) + ${round}; })()`,
    );
    for (let call = 0; call < 3000; call++) {
      hot(call);
      if (call % 40 === 20) inlineLess();
      if (call % 40 === 0)
        setFlags("--max-inlined-bytecode-size=900 --max-inlined-bytecode-size-cumulative=2500");
    }
  }
}

test("V8 survives that a node inlines less from now on", () => {
  const file = JSON.stringify(require.resolve("../../../../src/server/process/rehearsal/less-inlining"));
  const script = `(${changeWhileCompiling.toString()})(require(${file}).inlineLess, require("node:v8").setFlagsFromString)`;
  const { status, signal, stderr } = spawnSync(process.execPath, ["-e", script], { encoding: "utf8" });
  expect({ status, signal, stderr }).toEqual({ status: 0, signal: null, stderr: "" });
});
