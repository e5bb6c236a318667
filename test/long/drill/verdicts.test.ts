// The drill can say no, cleans up however it ends, and works without root.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { eventually, pause } from "../../support/cluster/deadlines";
import { whyNoNetworks } from "../../support/cluster/node-networks";
import { loopDevicesOf } from "../../drill/machines/workspace";
import { ThinDisk } from "../../support/processes/thin-disk";
import { launchBrowser } from "../console/browser";
import { DrillProcess, withFolder } from "./drill-process";

const isPossible = ThinDisk.isPossible && whyNoNetworks() === undefined;
if (!isPossible) process.stdout.write("the drill's verdicts are not tested: that needs root, ip and nft\n");
/** Which client notices a lost write first is a matter of luck. */
const LOSS = /: lost|but the model says|increments|the journal gives|must be present|has acknowledged entry/;
const AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];

function testInFolder(name: string, run: (folder: string) => Promise<void>): void {
  (isPossible ? test : test.skip)(name, () => withFolder(run));
}

function workspacesIn(folder: string): string[] {
  return readdirSync(folder).filter((name) => name.startsWith("basalt-drill-"));
}

/** Empty for a process that has ended, even if nobody has collected its exit code. */
function commandOf(pid: number): string {
  return existsSync(`/proc/${pid}`) ? readFileSync(`/proc/${pid}/cmdline`, "latin1") : "";
}

/** Resolves while a disk is frozen, which is the hardest moment to end at. */
async function frozenDrill(folder: string): Promise<[DrillProcess, workspace: string, processes: number[]]> {
  const drill = new DrillProcess(folder, "--faults freeze --seed 1");
  await drill.says("has its file system frozen");
  await pause(1500);
  const workspace = workspacesIn(folder)[0]!;
  expect(loopDevicesOf(workspace)).toHaveLength(4);
  return [drill, workspace, drill.processes()];
}

async function expectNothingLeft(workspace: string, processes: readonly number[]): Promise<void> {
  expect(loopDevicesOf(workspace)).toEqual([]);
  await eventually(
    5000,
    "a process is left",
    () => processes.every((pid) => commandOf(pid) === "") || undefined,
  );
}

testInFolder("a power cut loses exactly what was not synced", async (folder) => {
  const disk = await ThinDisk.create(folder, 64);
  try {
    const write = (name: string, text: string, flush: boolean): void =>
      writeFileSync(join(disk.path, name), text, { flag: "a", flush });
    write("log", "synced", true);
    write("log", ", not synced", false);
    // This commits the journal, as a node's probe of its disk does.
    write("probe", "synced", true);
    await disk.cutPower();
    await disk.reboot();
    // The journal may have the file's new size, but never the new bytes.
    expect(["synced", `synced${"\0".repeat(12)}`]).toContain(readFileSync(join(disk.path, "log"), "utf8"));
  } finally {
    disk.remove();
    await disk.removed();
  }
});

testInFolder("without syncs, a blackout fails the drill, and the page says why", async (folder) => {
  const drill = new DrillProcess(folder, "--minutes 2 --faults blackout --fsync never");
  await drill.endsWith(1);
  expect(drill.output).toMatch(/\nFAILED .*\n$/);
  expect(drill.output).toMatch(LOSS);
  expect(readdirSync(drill.out)).toEqual(expect.arrayContaining(["node-1.log", "history-1.json"]));
  const browser = await launchBrowser();
  try {
    const page = await browser.newPage();
    const faults: string[] = [];
    page.on("pageerror", (error) => faults.push(String(error)));
    page.on("request", (request) => /^(file|data):/.test(request.url()) || faults.push(request.url()));
    await page.goto(pathToFileURL(join(drill.out, "index.html")).href);
    await page.locator("canvas").nth(3).waitFor();
    expect(await page.textContent("h1")).toContain("FAILED");
    expect(await page.textContent(".findings")).toMatch(LOSS);
    expect(faults).toEqual([]);
  } finally {
    await browser.close();
  }
});

testInFolder("a node that was not struck, and serves nobody, fails the drill", async (folder) => {
  const drill = new DrillProcess(folder, "--faults power");
  await drill.says("loses power");
  const other = /node 1 loses/.test(drill.output) ? 2 : 1;
  process.kill(
    drill.processes().find((pid) => commandOf(pid).includes(`--node-id\0${other}\0`))!,
    "SIGSTOP",
  );
  await drill.endsWith(1);
  expect(drill.output).toMatch(/node \d has not served its client/);
});

testInFolder("the machine's network and mounts never change, and Ctrl-C leaves nothing", async (folder) => {
  const machine = (): string =>
    execFileSync("sh", ["-c", "ip -o link; ip netns; nft list ruleset; cat /proc/mounts"], {
      encoding: "utf8",
    });
  const before = machine();
  const [drill, workspace, processes] = await frozenDrill(folder);
  expect(machine()).toBe(before);
  drill.child.kill("SIGINT");
  await drill.endsWith(130);
  expect(readFileSync(join(drill.out, "index.html"), "utf8")).toContain("<b>INTERRUPTED</b>");
  await expectNothingLeft(workspace, processes);
  expect(readdirSync(folder)).toEqual(["out"]);
});

testInFolder("a drill removes what a killed one has left, and spares one that runs", async (folder) => {
  const [killed, workspace, processes] = await frozenDrill(folder);
  const briefly = async (): Promise<string> => {
    const drill = new DrillProcess(folder, "--faults kill");
    await drill.says("A drill of");
    drill.child.kill("SIGINT");
    await drill.endsWith(130);
    return drill.output;
  };
  for (const pid of processes) process.kill(pid, "SIGSTOP");
  expect(await briefly()).not.toContain("Removed");
  for (const pid of processes) process.kill(pid, "SIGKILL");
  await killed.exited;
  await pause(1000);
  expect(loopDevicesOf(workspace)).not.toEqual([]);
  expect(await briefly()).toContain(`Removed what a killed drill had left: ${join(folder, workspace)}`);
  await expectNothingLeft(workspace, processes);
  expect(workspacesIn(folder)).toEqual([]);
});

testInFolder("without root, it does what it can, and names the rest", async (folder) => {
  const drill = new DrillProcess(folder, "--minutes 0.4 --faults power,sync,full,cut,clock", AS_NOBODY);
  await drill.endsWith(0);
  expect(drill.output).toContain("Left out, because only root may use loop devices: power cut, failed sync.");
  expect(workspacesIn(folder)).toEqual([]);
});

testInFolder("without any namespace, it still kills", async (folder) => {
  // The limits belong to the new user namespace, and not to the machine.
  const forbid =
    'for kind in user net mnt; do echo 0 > /proc/sys/user/max_${kind}_namespaces; done; exec "$@"';
  const drill = new DrillProcess(folder, "--minutes 0 --faults kill,full,cut", [
    "unshare",
    "-r",
    "sh",
    "-c",
    forbid,
    "sh",
  ]);
  await drill.endsWith(0);
  expect(drill.output).toMatch(/Left out, because this machine refuses network namespaces.*: cut link\./);
  expect(drill.output).toMatch(/Left out, because this machine refuses mounts.*: full disk\./);
});
