// Runs the `sh` blocks of a page in one Bash, as a reader would who pastes them into an empty folder.
//
// Only the ports differ. Each port that a page names is replaced by a free one, and small wrappers give the programs the same ports as
// their defaults. So no command reaches a server that the test has not started.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../support/processes/free-ports";
import { ENTRY, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

const PORTS = /\b(?:6379|6380|7378|7379|7380|8000|8081|9090|50051)\b/g;
/** A page that starts several nodes takes 25 seconds on a quiet machine, and a minute beside other tests. */
const TIMEOUT_MS = 200_000;

const PRELUDE = `exec > ../output.log 2>&1
set -eE
trap 'echo "failed: $BASH_COMMAND"' ERR
prints() { [[ $2 == "$1" ]] || { echo "expected: $1, printed: $2"; exit 1; }; }
`;

function basaltWrapper(entry: string): string {
  return `case $1 in
  standby) export BASALT_ADMIN_PORT=7378 ;&
  serve) export BASALT_REDIS_PORT=6379 BASALT_ROUTER_METRICS_PORT=9090 BASALT_KV_PORT=off BASALT_DYNAMODB_PORT=off BASALT_ROUTER_PORT=off BASALT_MANAGER_PORT=off BASALT_MANAGER_METRICS_PORT=off ;;
  import | export) export BASALT_SERVER=127.0.0.1:6379 BASALT_ENDPOINT=http://127.0.0.1:8000 ;;
  access-keys) export BASALT_ENDPOINT=http://127.0.0.1:8000 ;;
  tokens) export BASALT_ENDPOINT=http://127.0.0.1:8081 ;;
  *) export BASALT_ADDRESS=127.0.0.1:7379 ;;
esac
exec '${join(REPOSITORY, "scripts", "node")}' "$${entry}" "$@"`;
}

const WRAPPERS: Readonly<Record<string, string>> = {
  basalt: basaltWrapper("ENTRY"),
  "basalt-old": basaltWrapper("OLD_ENTRY"),
  // With -e, an error reply is a failure. A later -p wins.
  "redis-cli": 'PATH=${PATH#*:} exec redis-cli -e -p 6379 "$@"',
};

export function scriptOf(page: string): string {
  const blocks = [...page.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, commands]) => commands);
  if (blocks.length === 0) throw new Error("The page has no commands.");
  return PRELUDE + blocks.join("").replace(/^(.*?) +# prints: (.*)$/gm, `prints '$2' "$($1)"`);
}

/** Returns the output of the commands. Rejects with it and the ends of the logs if one fails. `basalt-old` runs `oldEntry`. */
export async function runCommands(page: string, oldEntry = ENTRY): Promise<string> {
  const script = scriptOf(page);
  const ports = new Map<string, number>();
  for (const [port] of PORTS.source.matchAll(/\d+/g)) ports.set(port, await freePort());
  const withFreePorts = (text: string): string => text.replace(PORTS, (port) => String(ports.get(port)));

  const directory = temporaryDirectory("page");
  const [bin, work] = [join(directory.path, "bin"), join(directory.path, "work")];
  try {
    for (const folder of [bin, work]) mkdirSync(folder);
    for (const [name, text] of Object.entries(WRAPPERS)) {
      writeFileSync(join(bin, name), `#!/usr/bin/env bash\n${withFreePorts(text)}\n`, { mode: 0o755 });
    }
    const environment = { PATH: `${bin}:${process.env["PATH"]}`, ENTRY, OLD_ENTRY: oldEntry };
    const code = await runBash(withFreePorts(script), work, environment);
    const output = readFileSync(join(directory.path, "output.log"), "utf8");
    if (code === 0) return output;
    throw new Error(`The commands ${code === null ? "took too long" : "failed"}:\n${output}${logsIn(work)}`);
  } finally {
    directory.remove();
  }
}

/** Returns the exit code, or null after the timeout. Bash has a process group of its own, so its servers end with it. */
export async function runBash(
  script: string,
  cwd: string,
  env: NodeJS.ProcessEnv,
  launcher: readonly string[] = [],
): Promise<number | null> {
  const options = { cwd, env, timeout: TIMEOUT_MS, killSignal: "SIGKILL", detached: true } as const;
  const [program, ...words] = [...launcher, "bash", "-c", script];
  const bash = spawn(program, words, { ...options, stdio: "ignore" });
  const [code] = (await once(bash, "exit")) as [number | null];
  try {
    if (bash.pid !== undefined) process.kill(-bash.pid, "SIGKILL");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
  return code;
}

function logsIn(folder: string): string {
  return readdirSync(folder)
    .filter((name) => name.endsWith(".log"))
    .map((name) => `\n--- ${name}\n${readFileSync(join(folder, name), "utf8").slice(-1500)}`)
    .join("");
}
