// `basalt archive`: starts, stops, shows and verifies continuous backup.
import { resolve } from "node:path";
import { openArchive, timesOf, verify } from "../../archive/index";
import type { ArchiveFiles, ArchivePlace } from "../../archive/index";
import type { ArchiveStatus } from "../../cluster/index";
import { archiveOptions, optionName } from "../../config/index";
import type { ValuesOf } from "../../config/index";
import { JSON_SWITCH, withCluster } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { ProgressLine } from "../progress-line";
import { epilogueOf, subcommand } from "../subcommand";
import type { Invocation, Outcome } from "../subcommand";
import { count, size } from "../texts";
import { windowText } from "./moments";

type Options = ValuesOf<typeof archiveOptions>;
type Call = Invocation<Options>;

const DEFAULT_KEEP_MS = 7 * 86_400_000;
const DEFAULT_MAX_WAITING_BYTES = 2 ** 30;
const IS_OFF = "Continuous backup is off. To turn it on, run: basalt archive start s3://BUCKET/PREFIX\n";
const ifOlder = (): string =>
  "Continuous backup needs this release on all nodes. Upgrade them, and run: basalt upgrade finish";

export const ARCHIVE = subcommand({
  description: `Continuous backup sends copies of all shards, and then their logs, to S3 or to a folder that all nodes share. From there,
\`basalt restore FROM --at TIME\` brings back any moment. The nodes take the credentials for S3 from their environment.`,
  epilogue: epilogueOf("clusterSecret", ", if the archive is behind, or if it is damaged"),
  options: archiveOptions,
  switches: JSON_SWITCH,
  actions: {
    "start TARGET": {
      meaning: "archive to s3://BUCKET/PREFIX or a folder until stop; or change --keep and --max-waiting",
      run: (call, target) => inCluster(call, [], (cluster) => start(cluster, target, call.options)),
    },
    stop: {
      meaning: "send the last changes, and end it; the files stay",
      run: (call) =>
        inCluster(call, ["keep", "maxWaiting", "s3Endpoint", "keyFile"], async (cluster) => {
          const last = await cluster.askLeader("stopArchive", {});
          const text = `Continuous backup is off. The files stay in ${last.target}.\n${windowText(last.windows)}\n`;
          cluster.show(last, last.target === "" ? "Continuous backup was off already.\n" : text);
        }),
    },
    status: {
      meaning: "show the window that can be restored",
      run: (call) =>
        inCluster(call, ["keep", "maxWaiting", "s3Endpoint", "keyFile"], async (cluster) => {
          const status = await cluster.askLeader("archiveStatus", {});
          cluster.show(status, statusText(status));
          return !status.isBehind;
        }),
    },
    "verify [FROM]": {
      meaning: "read all files, and check their sums and gaps; with FROM, it needs no cluster",
      run(call, from?: string) {
        if (from !== undefined) return verifyPlace(call, placeOf(from, call.options));
        return inCluster(call, ["s3Endpoint"], async (cluster) => {
          const status = await cluster.askLeader("archiveStatus", {});
          if (!status.isOn) throw call.misuse("the cluster has no archive, so FROM is needed");
          return verifyPlace(call, { ...status, keyFile: call.options.keyFile ?? status.keyFile });
        });
      },
    },
  },
});

/** Paths become absolute, because the nodes have other working directories. */
export function placeOf(
  target: string,
  { s3Endpoint = "", keyFile }: Pick<Options, "s3Endpoint" | "keyFile">,
): ArchivePlace {
  return {
    target: /^\w+:/.test(target) ? target.replace(/\/+$/, "") : resolve(target),
    endpoint: s3Endpoint,
    keyFile: keyFile === undefined ? "" : resolve(keyFile),
  };
}

export async function withArchive<T>(
  place: ArchivePlace,
  use: (files: ArchiveFiles) => Promise<T>,
): Promise<T> {
  const files = await openArchive(place);
  return use(files).finally(() => files.close());
}

function inCluster(
  call: Call,
  unused: readonly (keyof Options)[],
  use: (cluster: ClusterClient) => Promise<Outcome>,
): Promise<Outcome> {
  refuseOptions(call, unused);
  return withCluster(call, { ifOlder }, use);
}

function refuseOptions(call: Call, unused: readonly (keyof Options)[]): void {
  const given = unused.find((key) => call.options[key] !== undefined);
  if (given !== undefined) throw call.misuse(`it does not take --${optionName(given)}`);
}

async function start(cluster: ClusterClient, target: string, options: Options): Promise<void> {
  const before = await cluster.askLeader("archiveStatus", {});
  const keepMs = options.keep === undefined ? before.keepMs || DEFAULT_KEEP_MS : options.keep * 1000;
  const maxWaitingBytes = options.maxWaiting ?? (before.maxWaitingBytes || DEFAULT_MAX_WAITING_BYTES);
  const status = await cluster.askLeader("startArchive", {
    ...placeOf(target, options),
    keepMs,
    maxWaitingBytes,
  });
  cluster.show(status, `${settingText(status)}To see its window, run: basalt archive status\n`);
}

function settingText({ target, keepMs, keyFile, maxWaitingBytes }: ArchiveStatus): string {
  const keep = archiveOptions.keep.kind.show(Math.round(keepMs / 1000));
  return (
    `The cluster archives to ${target}${keyFile === "" ? "" : ", encrypted"}, and keeps ${keep}. ` +
    `If that store is away, ${size(maxWaitingBytes)} of each shard's log can wait.\n`
  );
}

function statusText(status: ArchiveStatus): string {
  const { isOn, windows, lagMs, isBehind, problems } = status;
  if (!isOn) return IS_OFF;
  const lag =
    windows.length === 0
      ? ""
      : `${windows.length === 1 ? " " : "\n"}It ends ${(lagMs / 1000).toFixed(1)} s ago${isBehind ? ", so it is behind" : ""}.`;
  return `${settingText(status)}${windowText(windows)}${lag}\n${problems.map((problem) => `${problem}\n`).join("")}`;
}

async function verifyPlace(call: Call, place: ArchivePlace): Promise<boolean> {
  refuseOptions(call, ["keep", "maxWaiting"]);
  const wantsJson = call.switches.has("--json");
  const progress = new ProgressLine(wantsJson ? { print: () => undefined } : call);
  progress.postpone();
  const { window, ...found } = await withArchive(place, (files) =>
    verify(files, (bytes) => progress.show(undefined, () => `${size(bytes)} checked`)),
  );
  const windows = timesOf(window.spans);
  const verdict =
    found.problems.length === 0
      ? "The archive is complete and intact."
      : "The archive is damaged: some moments cannot be restored.";
  for (const problem of found.problems) progress.say(problem);
  progress.say(
    `${verdict} ${count(found.files)} files with ${size(found.bytes)} were read.\n${windowText(windows)}`,
  );
  if (wantsJson) call.print(`${JSON.stringify({ ...found, windows }, undefined, 2)}\n`);
  return found.problems.length === 0;
}
