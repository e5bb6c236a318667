// The time line of continuous backup in Chromium. The commands that it shows are pasted into a shell.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Browser } from "playwright-core";
import { Client } from "../../../src/client/index";
import { pause } from "../../support/cluster/deadlines";
import { ProcessCluster } from "../../support/cluster/process-cluster";
import { basalt, windowReaches } from "../../support/processes/archive-commands";
import { ENTRY } from "../../support/processes/basalt-process";
import { Tab, launchBrowser } from "./browser";

const folder = mkdtempSync(join(tmpdir(), "basalt-time-line-"));
const keyFile = join(folder, "key");
let cluster: ProcessCluster;
let client: Client;
let browser: Browser;
let tab: Tab;

const addressOf = (name: string): string => `127.0.0.1:${cluster.processOf(1).ports[name]}`;

async function archive(...words: readonly string[]): Promise<void> {
  expect(await basalt("archive", ...words, "--address", addressOf("grpc"))).toMatch(/^[01] /);
}

async function startArchive(): Promise<void> {
  await archive("start", join(folder, "Ada's archive"), "--key-file", keyFile);
  await windowReaches(addressOf("grpc"), Date.now() + 2000);
}

async function paste(): Promise<string> {
  const command = await tab.card("Time line").locator("code").innerText();
  const script = `basalt() { "${process.execPath}" "${ENTRY}" "$@"; }; ${command} 2>&1`;
  return (await promisify(execFile)("bash", ["-c", script], { cwd: folder })).stdout;
}

/** Types the moment as the browser's clock shows it. */
function choose(ms: number): Promise<void> {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
  return tab.page.getByLabel("Moment, in your time zone").fill(local.replace(/:00$/, ""));
}

beforeAll(async () => {
  writeFileSync(keyFile, "5a".repeat(32));
  cluster = await ProcessCluster.found({ shards: 3, flags: ["--manager-port", "0"] });
  client = new Client({ routers: addressOf("manager"), managers: addressOf("manager") });
  browser = await launchBrowser();
  tab = await Tab.open(browser, cluster.processOf(1).ports["manager"]!);
});

afterAll(async () => {
  await browser.close();
  await cluster.close();
  rmSync(folder, { recursive: true });
});

test("without an archive, the page says how to start one", async () => {
  await tab.follow("Backup");
  await tab.sees("basalt archive start");
  await tab.inspect("backup-off");
});

test("the command for the moment before a flush brings the keys back", async () => {
  await startArchive();
  await client.manager.createUser({ username: "vera", password: "look", roles: ["viewer"], rules: [] });
  await client.query("MSET user:1 Ada order:1 book");
  await client.query("FLUSHALL");
  await tab.sees("Up to date");
  await tab.button("Just before: Delete all keys").click();
  await tab.page.getByLabel("Restore", { exact: true }).selectOption("Some Redis keys");
  await tab.page.getByLabel("Pattern").fill("user:*");
  await tab.page.getByLabel("Into the Redis port").fill(addressOf("redis"));
  await tab.sees("--before");
  await tab.inspect("backup-before");
  await paste();
  expect((await client.query("MGET user:1 order:1")).rows).toEqual(["Ada", null]);
});

test("a moment in a gap has no command, and one beside it is restored", async () => {
  await archive("stop");
  const inGapMs = Date.now() + 1500;
  await pause(2000);
  await startArchive();
  await tab.sees("A gap from");
  await choose(inGapMs);
  await tab.sees("This moment lies in a gap");
  await tab.inspect("backup-gap");
  await choose(inGapMs + 3_600_000);
  await tab.sees("has not reached this moment");
  await tab.page.getByLabel("Restore", { exact: true }).selectOption("Everything");
  await tab.page.getByRole("slider").press("Home");
  await tab.sees("--at");
  expect(await paste()).toContain("Restored 3 shards");
});

test("a viewer sees the window, but not the audit log", async () => {
  const { token } = await client.manager.login("vera", "look");
  await tab.page.evaluate(`sessionStorage.setItem("basalt-token", "${token}")`);
  await tab.page.reload();
  await tab.sees("--at");
  expect(await tab.page.getByText("Just before").count()).toBe(0);
});
