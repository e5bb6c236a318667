// `basalt standby status`, `promote` and `cancel-switch`. `basalt standby FROM` runs a server, and is in command-line.ts.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/primitives/index";
import type { PromoteStandbyRequest, StandbyStatus } from "../../cluster/control/index";
import { promoteOptions } from "../../base/config/index";
import type { ValuesOf } from "../../base/config/index";
import { JSON_SWITCH, withCluster } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import {
  ANSWER_TIMEOUT_MS,
  PROMOTION_MS,
  cancelSwitch,
  reasonOf,
  switchOver,
} from "../../tools/admin-client/index";
import { epilogueOf, subcommand } from "../subcommand";
import type { Invocation, Outcome } from "../subcommand";
import { duration } from "../../tools/terminal/index";
import { exactText, timeOf } from "../../tools/archive-restore/index";
import type { Switched } from "../../tools/admin-client/index";

type Call = Invocation<ValuesOf<typeof promoteOptions>>;

const FORCE = "--force";
const RESTART = { timeoutMs: 60_000, pollMs: 50 } as const;
const NEXT_STEPS =
  "It is one node without an archive. Let other nodes join it, and run: basalt archive start NEW-PLACE\n";

export const STANDBY_ACTIONS = subcommand({
  description: `These commands talk to a running standby. To start one, see: basalt standby --help`,
  epilogue: epilogueOf("passwordFile", ", or if the standby is behind or cannot follow"),
  options: promoteOptions,
  switches: { ...JSON_SWITCH, [FORCE]: "promote or cancel even if that may leave two primaries" },
  actions: {
    status: {
      meaning: "show the moment up to which the standby has the data",
      run: (call) =>
        withoutOptions(call, async (standby) => {
          if (call.switches.has(FORCE)) throw call.misuse(`it does not take ${FORCE}`);
          const status = await statusOf(standby);
          standby.show(status, standbyText(status));
          return !status.isBehind && status.problem === "";
        }),
    },
    promote: {
      meaning: "make it a primary; with --primary, stop that cluster's writes first, so that none is lost",
      run: (call) => withCluster(call, (standby) => promote(call, standby)),
    },
    "cancel-switch": {
      meaning: "let the primary at --address take writes again, after promote --primary was interrupted",
      run: (call) =>
        withoutOptions(call, async (primary) =>
          primary.show({}, await cancelSwitch(primary, call.switches.has(FORCE))),
        ),
    },
  },
});

export function standbyText(status: StandbyStatus): string {
  const { source, momentMs, lagMs, delayMs, isBehind, problem, switchState } = status;
  const state = `${isBehind ? " It is behind." : ""}${switchState === "promoting" ? " It is being promoted." : ""}`;
  const lag = lagMs < 60_000 ? `${(lagMs / 1000).toFixed(1)} s` : duration(lagMs / 1000);
  const delay = delayMs === 0 ? "" : ` Its delay is ${duration(delayMs / 1000)}.`;
  const moment = `It has the data up to ${exactText(momentMs)}, which is ${lag} ago.${delay}`;
  return `Standby of ${source}. ${moment}${state}\n${problem && `${problem}\n`}`;
}

function withoutOptions(call: Call, use: (cluster: ClusterClient) => Promise<Outcome>): Promise<Outcome> {
  const given = (["at", "primary"] as const).find((name) => call.options[name] !== undefined);
  if (given !== undefined) throw call.misuse(`it does not take --${given}`);
  return withCluster(call, use);
}

async function statusOf(standby: ClusterClient): Promise<StandbyStatus> {
  const status = await standby.ask("standbyStatus", {});
  if (status.isStandby) return status;
  const { address } = await standby.admin.entrance();
  throw new BasaltError(
    "NO_STANDBY",
    `The node at ${address} is a primary. If it was the standby, its promotion is complete. Otherwise name the standby with --address.`,
  );
}

async function promote(call: Call, standby: ClusterClient): Promise<void> {
  const { at, primary: address } = call.options;
  if (at !== undefined && address !== undefined)
    throw call.misuse("--primary takes all changes, so it needs no --at");
  const isForced = call.switches.has(FORCE);
  if (isForced && address !== undefined)
    throw call.misuse(`--primary leaves one primary, so it takes no ${FORCE}`);
  const before = await statusOf(standby);
  const last =
    address === undefined
      ? await standby.ask("promoteStandby", { ...requestOf(call, before), isForced }, PROMOTION_MS)
      : await switchFrom(call, address, standby, before);
  const moment = `It has the data up to ${exactText(last.momentMs)}.`;
  const old =
    address !== undefined
      ? `No write was lost. The old primary at ${address} refuses writes: stop it when its clients have moved.`
      : isForced
        ? "Later writes of the old primary are missing. If it or another standby takes writes, there are two primaries now: stop one of them."
        : "Later writes of the old primary are missing. If it still runs, stop it.";
  const rest = `${last.problem && `${last.problem}\n`}${old}\n`;
  await untilPrimary(standby, moment);
  const [{ source }, { momentMs, problem }] = [before, last];
  standby.show(
    { source, momentMs, problem },
    `The standby is a primary now. ${moment}\n${rest}${NEXT_STEPS}`,
  );
}

/** A delayed standby must not run into the mistake that it guards against. */
function requestOf(call: Call, { delayMs }: StandbyStatus): Partial<PromoteStandbyRequest> {
  const at = call.options.at?.trim() ?? (delayMs > 0 ? "current" : "latest");
  if (/^(current|latest)$/i.test(at)) return { staysPut: at.toLowerCase() === "current" };
  const untilMs = timeOf(at, Date.now());
  if (typeof untilMs === "string") throw new BasaltError("BAD_OPTION", `The time \`${at}\` ${untilMs}`);
  if (untilMs > Date.now()) throw call.misuse(`\`${at}\` is in the future`);
  return { untilMs: Math.max(1, untilMs) };
}

async function switchFrom(
  call: Call,
  address: string,
  standby: ClusterClient,
  before: StandbyStatus,
): Promise<Switched> {
  if (before.delayMs > 0)
    throw new BasaltError(
      "STANDBY_BEHIND",
      "Writes would wait until the standby has made up for its delay. First start it without --delay.",
    );
  if (before.cause === "left")
    throw new BasaltError("STANDBY_BEHIND", `${standbyText(before)}Nothing was changed.`);
  if (before.isBehind || (before.problem !== "" && before.cause !== "switch"))
    throw new BasaltError(
      "STANDBY_BEHIND",
      `${standbyText(before)}Nothing was changed. Try again when it has caught up with the primary.`,
    );
  let last!: Switched;
  await withCluster({ ...call, options: { ...call.options, address } }, async (primary) => {
    last = await switchOver(primary, standby, before, standby.say);
  });
  return last;
}

async function untilPrimary(standby: ClusterClient, moment: string): Promise<void> {
  for (const endMs = Date.now() + RESTART.timeoutMs; Date.now() < endMs; await sleep(RESTART.pollMs)) {
    // A closed connection would wait a second before it tries again.
    standby.admin.close();
    const status = await standby.ask("standbyStatus", {}, ANSWER_TIMEOUT_MS).catch(reasonOf);
    if (status instanceof BasaltError) continue;
    if (!status.isStandby) return;
    if (status.cause === "left") throw new BasaltError("ABORTED", status.problem);
  }
  throw new BasaltError(
    "UNAVAILABLE",
    `The standby is chosen, but does not answer as a primary yet. ${moment} It becomes one as soon as it reads that in the archive. See its log.`,
  );
}
