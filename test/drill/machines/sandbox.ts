// Finds out what this machine allows, by trying it, and builds the command that gives the drill namespaces of its own.
//
// The bridge, its links and the nodes' network namespaces all lie inside these. So the machine's own network and mounts never
// change, no packet can leave, and the kernel removes everything when the last process has ended.
import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { errorText } from "../../../src/base/primitives/index";
import { ThinDisk } from "../../support/processes/thin-disk";

/** For each thing that the drill cannot have, the reason. */
export interface Obstacles {
  readonly networks: string | undefined;
  readonly mounts: string | undefined;
  readonly loopDevices: string | undefined;
}

export interface Sandbox {
  readonly launcher: readonly string[];
  readonly obstacles: Obstacles;
}

const IS_ROOT = process.getuid?.() === 0;
/** `ip netns` keeps its names in /run. */
const ENTER = 'mount -t tmpfs drill /run && ip link set lo up && exec "$@"';
const TRY_NETWORK =
  "ip netns add trial && ip link add trial type bridge && ip link add type veth && ip netns exec trial nft add table inet trial";
const PACKAGES: Readonly<Record<string, string>> = {
  ip: "iproute2",
  nft: "nftables",
  "mkfs.ext4": "e2fsprogs",
  python3: "python3",
  losetup: "mount",
  fsfreeze: "util-linux",
};

/** Users lack the system's folders, and the usual way to Node.js may lead through /run. */
export const SANDBOX_PATH = `${dirname(process.execPath)}:${process.env["PATH"]}:/usr/sbin:/sbin`;

export async function trySandbox(workspace: string): Promise<Sandbox> {
  const unshare = ["unshare", ...(IS_ROOT ? [] : ["--map-root-user"]), "--mount", "--net"];
  const launcher = [...unshare, "sh", "-c", ENTER, "sh"];
  const networks =
    missing("ip", "nft") ?? refusal("network namespaces", ...launcher, "sh", "-c", TRY_NETWORK);
  const mounts = refusal("mounts", "unshare", "-rm", "mount", "-t", "tmpfs", "trial", workspace);
  const loopDevices = await whyNoLoopDevices(workspace);
  return {
    launcher: networks === undefined ? launcher : [],
    obstacles: { networks, mounts: loopDevices && mounts, loopDevices },
  };
}

async function whyNoLoopDevices(workspace: string): Promise<string | undefined> {
  if (!IS_ROOT) return "only root may use loop devices";
  const program = missing("mkfs.ext4", "python3", "losetup", "fsfreeze");
  if (program !== undefined) return program;
  const directory = join(workspace, `${basename(workspace)}-trial`);
  mkdirSync(directory);
  try {
    (await ThinDisk.create(directory, 64)).remove();
    return undefined;
  } catch (error) {
    return `this machine refuses loop devices (${errorText(error).split("has failed: ").at(-1)!.split("\n")[0]})`;
  }
}

function missing(...programs: readonly string[]): string | undefined {
  const program = programs.find((name) => spawnSync("sh", ["-c", `command -v ${name}`]).status !== 0);
  return program && `the program ${program} is missing (Debian: ${PACKAGES[program]})`;
}

function refusal(wanted: string, ...words: readonly string[]): string | undefined {
  const { status, stderr, error } = spawnSync(words[0]!, words.slice(1), { encoding: "utf8" });
  if (status === 0) return undefined;
  const reason = error?.message ?? stderr.trim().split("\n")[0];
  return `this machine refuses ${wanted}${IS_ROOT ? "" : " without root"} (${reason})`;
}
