// Builds a commit of this repository in a temporary directory, so that the working tree can be compared with it. The
// files come from `git archive`, and the commit's own scripts/setup builds them.
//
// Unchanged parts are reused. The npm packages are linked if both lock files are equal. The addon is copied if its
// sources are equal. The build checks the contents of these sources before it trusts the copy.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError, errorText } from "../../src/base/primitives/index";

const LOCK_FILE = "package-lock.json";
/** The copy of the lock file that scripts/setup keeps after installing the packages. */
const INSTALLED_LOCK_FILE = "node_modules/.basalt-package-lock.json";
/** Sources and build files of the addon. */
const ADDON_SOURCES = ["native", "scripts/build-native", "scripts/generated-common.gypi"];
const ADDON = "native/build/Release/basalt.node";
/** The file in which scripts/build-native records what the addon was built from, and where. */
const ADDON_STAMP = "build/.native-basalt";

export class BaseTree {
  readonly root = mkdtempSync(join(tmpdir(), "basalt-gate-base-"));
  private command: ChildProcess | undefined;
  private removed = false;

  /** `workingTree` is the directory of the working tree, which is already built. */
  constructor(private readonly workingTree: string) {}

  /** Checks out and builds a revision. Returns its commit. `variables` are for its setup, each as NAME=VALUE. */
  async build(revision: string, variables: readonly string[] = []): Promise<string> {
    const name = ["rev-parse", "--verify", "--end-of-options", `${revision}^{commit}`];
    const commit = (await this.run("git", name, this.workingTree)).trim();
    const archive = 'set -o pipefail; git archive "$1" | tar -x -C "$2"';
    await this.run("bash", ["-c", archive, "archive", commit, this.root], this.workingTree);
    this.linkPackages();
    await this.copyAddon(commit);
    await this.run("env", [...variables, "bash", join(this.root, "scripts/setup")], this.root);
    return commit;
  }

  /** Removes the directory, even while the build is still running. */
  async stop(): Promise<void> {
    this.removed = true;
    const { command } = this;
    if (command?.pid !== undefined && command.exitCode === null) {
      const closed = once(command, "close");
      process.kill(-command.pid, "SIGTERM");
      await closed;
    }
    rmSync(this.root, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  }

  /**
   * Links the packages only if they are exactly those of the base. Otherwise its setup would install other packages
   * through the link.
   */
  private linkPackages(): void {
    const installed = join(this.workingTree, INSTALLED_LOCK_FILE);
    if (existsSync(installed) && sameText(installed, join(this.root, LOCK_FILE))) {
      symlinkSync(join(this.workingTree, "node_modules"), join(this.root, "node_modules"));
    }
  }

  private async copyAddon(commit: string): Promise<void> {
    const { workingTree } = this;
    const different = await this.run(
      "git",
      ["diff", "--name-only", commit, "--", ...ADDON_SOURCES],
      workingTree,
    );
    const addon = join(workingTree, ADDON);
    const stamp = join(workingTree, ADDON_STAMP);
    if (different !== "" || !existsSync(addon) || !existsSync(stamp)) return;
    for (const folder of ["native/build/Release", "build"]) {
      mkdirSync(join(this.root, folder), { recursive: true });
    }
    copyFileSync(addon, join(this.root, ADDON));
    const text = readFileSync(stamp, "utf8").replace(` in ${workingTree} `, ` in ${this.root} `);
    writeFileSync(join(this.root, ADDON_STAMP), text);
  }

  /**
   * Runs a command in its own process group and returns its output. If it fails, the error contains the end of the
   * output.
   */
  private async run(program: string, args: string[], cwd: string): Promise<string> {
    if (this.removed) throw new BasaltError("STOPPED", "The build of the base was stopped.");
    const child = spawn(program, args, { cwd, detached: true, stdio: ["ignore", "pipe", "pipe"] });
    this.command = child;
    let output = "";
    let complaint = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      complaint += text;
    });
    // This rejects if the program is not installed.
    await once(child, "close").catch((error: unknown) => {
      complaint = errorText(error);
    });
    this.command = undefined;
    if (child.exitCode === 0) return output;
    throw new BasaltError(
      "BASE_FAILED",
      `The base cannot be built: ${[program, ...args].join(" ")} failed: ${(complaint || output).trim().slice(-1500)}`,
    );
  }
}

function sameText(one: string, other: string): boolean {
  return readFileSync(one, "utf8") === readFileSync(other, "utf8");
}
