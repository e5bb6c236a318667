// Runs the README from top to bottom, with its own ports, in a network namespace that has only loopback.
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { runBash, scriptOf } from "../../integration/docs/page-commands";
import { USER_ENVIRONMENT } from "./programs";

const PRELUDE = `ip link set lo up
redis-cli() { command redis-cli -e "$@"; }
ready() { for port; do until curl -fso /dev/null http://127.0.0.1:$port/ready; do sleep 0.2; done; done; }
`;

test("the commands of the README work in their order", async () => {
  // A server has a terminal of its own. CI runs `npm test`, and other long tests run the benchmark and the drill.
  const script = scriptOf(readFileSync(join(REPOSITORY, "README.md"), "utf8"))
    .replace(/^npm start .*$/m, "npm start & ready 9090")
    .replace(/^npm (test|run bench|run drill)\b.*$/gm, "")
    .replace(/^scripts\/basalt cluster.*$/m, "wait $!; $& & ready 9090 9100 9110");
  const directory = temporaryDirectory("readme");
  try {
    const clone = join(directory.path, "clone");
    mkdirSync(clone);
    for (const name of ["package.json", "scripts"]) symlinkSync(join(REPOSITORY, name), join(clone, name));
    const namespace = ["unshare", "--map-root-user", "--net"];
    // The tests' variables would close most ports.
    const variables = Object.entries(USER_ENVIRONMENT).filter(([name]) => !name.startsWith("BASALT_"));
    const code = await runBash(PRELUDE + script, clone, Object.fromEntries(variables), namespace);
    const output = readFileSync(join(directory.path, "output.log"), "utf8");
    expect({ code, output }).toEqual({
      code: 0,
      output: expect.stringMatching(/book:1\n[^]*Node 1 has ended/),
    });
  } finally {
    directory.remove();
  }
});
