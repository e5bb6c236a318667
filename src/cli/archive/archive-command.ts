// `basalt archive`: starts, stops, shows and verifies continuous backup.
import { STORE_TIMEOUT_MS } from "../../tools/admin-client/index";
import { timesOf, verify } from "../../storage/archive-files/index";
import type { ArchivePlace } from "../../storage/archive-files/index";
import type { ArchiveStatus } from "../../cluster/control/index";
import { archiveOptions, optionName } from "../../base/config/index";
import type { ValuesOf } from "../../base/config/index";
import { JSON_SWITCH, withCluster } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { ProgressLine, count, size } from "../../tools/terminal/index";
import { epilogueOf, subcommand } from "../subcommand";
import type { Invocation, Outcome } from "../subcommand";
import { windowText, withArchive } from "../../tools/archive-restore/index";
import { placeOf } from "./archive-place";

type Options = ValuesOf<typeof archiveOptions>;
type Call = Invocation<Options>;

const DEFAULT_KEEP_MS = 7 * 86_400_000;
const DEFAULT_MAX_WAITING_BYTES = 2 ** 30;
const IS_OFF = "Continuous backup is off. To turn it on, run: basalt archive start s3://BUCKET/PREFIX\n";

export const ARCHIVE = subcommand({
  description: `Continuous backup sends copies of all shards, and then their logs, to S3 or to a folder that all nodes share. From there,
\`basalt restore FROM --at TIME\` brings back any moment. The nodes take the credentials for S3 from their environment.`,
  epilogue: epilogueOf(
    "clusterSecret",
    ", if the archive is behind, fails or is damaged, or if stop has left changes out",
  ),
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
          const last = await cluster.askLeader("stopArchive", {}, STORE_TIMEOUT_MS);
          cluster.show(last, stopText(last));
          return !last.isBehind;
        }),
    },
    status: {
      meaning: "show the window that can be restored",
      run: (call) =>
        inCluster(call, ["keep", "maxWaiting", "s3Endpoint", "keyFile"], async (cluster) => {
          const status = await cluster.askLeader("archiveStatus", {});
          cluster.show(status, statusText(status));
          return !status.isBehind && !status.isFailing;
        }),
    },
    "verify [FROM]": {
      meaning: "read all files, and check their sums and gaps; with FROM, it needs no cluster",
      run(call, from?: string) {
        if (from !== undefined) return verifyPlace(call, placeOf(from, call.options));
        return inCluster(call, ["s3Endpoint"], async (cluster) => {
          const status = await cluster.askLeader("archiveStatus", {});
          if (!status.isOn) throw call.misuse("the cluster has no archive, so FROM is needed");
          const place = { ...status, keyFile: call.options.keyFile ?? status.keyFile };
          return verifyPlace(call, place, (files) => cluster.askLeader("noteArchiveDamage", { files }));
        });
      },
    },
  },
});

function inCluster(
  call: Call,
  unused: readonly (keyof Options)[],
  use: (cluster: ClusterClient) => Promise<Outcome>,
): Promise<Outcome> {
  refuseOptions(call, unused);
  return withCluster(call, use);
}

function refuseOptions(call: Call, unused: readonly (keyof Options)[]): void {
  const given = unused.find((key) => call.options[key] !== undefined);
  if (given !== undefined) throw call.misuse(`it does not take --${optionName(given)}`);
}

async function start(cluster: ClusterClient, target: string, options: Options): Promise<void> {
  const before = await cluster.askLeader("archiveStatus", {});
  const keepMs = options.keep === undefined ? before.keepMs || DEFAULT_KEEP_MS : options.keep * 1000;
  const maxWaitingBytes = options.maxWaiting ?? (before.maxWaitingBytes || DEFAULT_MAX_WAITING_BYTES);
  const status = await cluster.askLeader(
    "startArchive",
    {
      ...placeOf(target, options),
      keepMs,
      maxWaitingBytes,
    },
    STORE_TIMEOUT_MS,
  );
  cluster.show(
    status,
    `${settingText(status)}${linesOf(status.notes)}To see its window, run: basalt archive status\n`,
  );
}

function settingText({ target, keepMs, keyFile, maxWaitingBytes }: ArchiveStatus): string {
  const keep = archiveOptions.keep.kind.show(Math.round(keepMs / 1000));
  return (
    `The cluster archives to ${target}${keyFile === "" ? "" : ", encrypted"}, and keeps ${keep}. ` +
    `If that store is away, ${size(maxWaitingBytes)} of each shard's log can wait.\n`
  );
}

function stopText({ target, windows, isBehind, problems, notes }: ArchiveStatus): string {
  if (target === "") return "Continuous backup was off already.\n";
  const missing =
    "The last changes have not reached the archive, and cannot be restored from it. To save them, run: basalt backup DIR";
  const lines = [`Continuous backup is off. The files stay in ${target}.`, windowText(windows), ...notes];
  return linesOf(isBehind ? [...lines, ...problems, missing] : lines);
}

function linesOf(sentences: readonly string[]): string {
  return sentences.map((sentence) => `${sentence}\n`).join("");
}

function statusText(status: ArchiveStatus): string {
  const { isOn, windows, lagMs, isBehind, problems, notes } = status;
  if (!isOn) return IS_OFF;
  const lag =
    windows.length === 0
      ? ""
      : `${windows.length === 1 ? " " : "\n"}It ends ${(lagMs / 1000).toFixed(1)} s ago${isBehind ? ", so it is behind" : ""}.`;
  // A cluster that does not hold the window cannot tell what the store has.
  const window = windows.length === 0 && status.isFailing ? "" : `${windowText(windows)}${lag}\n`;
  return `${settingText(status)}${window}${linesOf([...notes, ...problems])}`;
}

/** `tellCluster` hears the damaged files, if they are others than the window knows. */
async function verifyPlace(
  call: Call,
  place: ArchivePlace,
  tellCluster?: (damaged: readonly string[]) => Promise<unknown>,
): Promise<boolean> {
  refuseOptions(call, ["keep", "maxWaiting"]);
  const wantsJson = call.switches.has("--json");
  const progress = new ProgressLine(wantsJson ? { print: () => undefined } : call);
  progress.postpone();
  const { window, ...found } = await withArchive(place, (files) =>
    verify(files, (bytes) => progress.show(undefined, () => `${size(bytes)} checked`)),
  );
  const windows = timesOf(window);
  const intact =
    (window.losses ?? []).length + found.damaged.length === 0
      ? "The archive is complete and intact."
      : "The window is complete and intact. It has given up the moments of files that are lost or damaged.";
  const verdict =
    found.problems.length === 0 ? intact : "The archive is damaged: some moments cannot be restored.";
  for (const problem of found.problems) progress.say(problem);
  progress.say(
    `${verdict} ${count(found.files)} files with ${size(found.bytes)} were read.\n${windowText(windows)}`,
  );
  if (wantsJson) call.print(`${JSON.stringify({ ...found, windows }, undefined, 2)}\n`);
  if (
    tellCluster !== undefined &&
    found.damaged.toSorted().join() !== (window.damaged ?? []).toSorted().join()
  ) {
    await tellCluster(found.damaged);
    progress.say(
      "The cluster now does without the damaged files. It corrects its window, and writes new bases if it needs them.",
    );
  }
  return found.problems.length === 0;
}
