// Continuous backup: its state, its window as a time line, and the command that restores a chosen moment.
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Archive, AuditEntry, CallOptions, Manager } from "../../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import {
  actionOf,
  dateAndTime,
  deletesData,
  duration,
  joined,
  shown,
  wayOf,
  windowsOf,
} from "../../model/index";
import type { ChosenMoment, TimeSpan, Tone } from "../../model/index";
import { Card, Empty, Facts, PageHead, Problem, Table, TwoLines, byId, statusOf } from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { Command, RestoreForm } from "./restore-form";
import { TimeLine } from "./time-line";

const PERIODS = { "10 min": 600_000, "1 hour": 3_600_000, "1 day": 86_400_000, All: Infinity };
const MOST_CHANGES = 200;

export function BackupPage(): JSX.Element {
  const loaded = usePolled((manager, options) => manager.getArchive(options));
  const archive = loaded.value;
  const standby = usePolled((manager, options) => manager.getStandby(options)).value;
  const windows = archive ? windowsOf(archive) : [];
  return (
    <>
      <PageHead title="Backup" lead="Go back to any moment that the archive has." />
      <Card title="Continuous backup" tools={archive && statusOf(stateOfArchive(archive))} loaded={loaded}>
        {archive?.enabled === true && <ArchiveFacts archive={archive} />}
        {archive === undefined && loaded.error !== undefined && (
          <div class="card-body restoring">
            <p>
              If the cluster has an archive, a restore needs only that. This brings back its newest moment:
            </p>
            <Command text="basalt restore ARCHIVE --at latest --dir restored" />
          </div>
        )}
        {typeof standby?.moment === "string" && (
          <Empty
            title="A standby keeps no archive"
            text={`It follows ${standby.source}. Restore from there.`}
          />
        )}
        {archive?.enabled === false && typeof standby?.moment !== "string" && (
          <Empty
            title="No archive is kept"
            text="Copies protect you from machines, not from mistakes. With an archive in S3 or in a folder, you can restore any moment of the last days."
          >
            <Command text="basalt archive start s3://BUCKET/PREFIX --keep 7d" />
          </Empty>
        )}
      </Card>
      {archive && windows.length > 0 && <Moments archive={archive} windows={windows} />}
    </>
  );
}

function stateOfArchive({ enabled, behind, failing, windows }: Archive): [Tone, string] {
  if (!enabled) return ["quiet", "Off"];
  if (failing) return ["warn", "Needs attention"];
  if (windows.length === 0) return [behind ? "warn" : "busy", "Waiting for the first copy of each shard"];
  return behind ? ["warn", "Behind"] : ["good", "Up to date"];
}

function ArchiveFacts({ archive }: { archive: Archive }): JSX.Element {
  const { target, s3_endpoint, key_file, keep_seconds, lag_ms, windows, problems, notes } = archive;
  const [first, last] = [windows.at(0), windows.at(-1)];
  return (
    <>
      {problems.map((problem) => (
        <Problem error={problem} />
      ))}
      <div class="card-body">
        <Facts
          facts={{
            Archive: joined(target, s3_endpoint),
            "Oldest moment": first && dateAndTime(first.from),
            "Newest moment": last && dateAndTime(last.to),
            Lag: duration(lag_ms),
            Keeps: duration(keep_seconds * 1000),
            Encrypted: key_file === "" ? "No" : "Yes",
            "Earlier incidents": notes.length === 0 ? undefined : notes.join(" "),
          }}
        />
      </div>
    </>
  );
}

function Moments({ archive, windows }: { archive: Archive; windows: readonly TimeSpan[] }): JSX.Element {
  const { manager, may } = useSession();
  const [periodMs, setPeriodMs] = useState(PERIODS.All);
  const newest = windows.at(-1)!;
  // It stays, so that the command does not change while somebody copies it.
  const [chosen, choose] = useState<ChosenMoment>({
    ms: Math.max(newest.fromMs, Math.floor(newest.toMs / 1000) * 1000),
  });
  // By the cluster's clock, since the browser's may be wrong.
  const toMs = newest.toMs + archive.lag_ms;
  const fromMs = Math.max(Math.min(windows[0]!.fromMs, newest.fromMs), toMs - periodMs);
  const loaded = useLoaded(
    (options) => (may.administer ? changesSince(manager, fromMs, options) : Promise.resolve([])),
    {
      version: periodMs,
      everyMs: 2 * POLL_MS,
    },
  );
  const changes = (loaded.value ?? []).filter(({ timestamp }) => Date.parse(timestamp) >= fromMs);
  const periods = (
    <div class="row" role="group" aria-label="Period of the time line">
      {Object.entries(PERIODS).map(([title, each]) => (
        <button class="button small" aria-pressed={each === periodMs} onClick={() => setPeriodMs(each)}>
          {title}
        </button>
      ))}
    </div>
  );
  const line = useRef<HTMLDivElement>(null);
  const chooseChange = (entry: AuditEntry): void => {
    choose({ ms: Date.parse(entry.timestamp), entry });
    line.current!.scrollIntoView({ block: "nearest" });
  };
  return (
    <>
      <Card title="Time line" tools={periods}>
        <div class="card-body restoring" ref={line}>
          <TimeLine view={{ fromMs, toMs }} {...{ windows, changes, chosen, choose, chooseChange }} />
          <RestoreForm {...{ archive, windows, chosen, choose }} />
        </div>
      </Card>
      {may.administer && (
        <Card title="Changes in this period" loaded={loaded}>
          {loaded.value && <Changes {...{ changes, chosen, chooseChange }} />}
        </Card>
      )}
    </>
  );
}

/** Newest first. Deletions are asked for separately, so that a flood of other entries cannot hide them. */
async function changesSince(manager: Manager, fromMs: number, options: CallOptions): Promise<AuditEntry[]> {
  const lists = await Promise.all(
    [undefined, "database", "table"].map((action) =>
      manager.audit({ action, since: new Date(fromMs), limit: MOST_CHANGES }, options),
    ),
  );
  return [...new Map(lists.flat().map((entry) => [entry.id, entry])).values()]
    .filter(({ success, action }) => success && action !== "auth.login")
    .sort((a, b) => b.id.localeCompare(a.id));
}

interface ChangesProps {
  readonly changes: readonly AuditEntry[];
  readonly chosen: ChosenMoment;
  readonly chooseChange: (entry: AuditEntry) => void;
}

const CHANGE_COLUMNS: readonly TableColumn<AuditEntry>[] = [
  { title: "Time", cell: ({ timestamp }) => <span class="soft">{dateAndTime(timestamp)}</span> },
  {
    title: "Change",
    kind: "text",
    cell: (entry) =>
      deletesData(entry) ? <strong class="deletion">{actionOf(entry)}</strong> : actionOf(entry),
  },
  {
    title: "User",
    cell: (entry) => <TwoLines first={shown(entry.user) || "Unknown"} second={wayOf(entry)} />,
  },
];

function Changes({ changes, chosen, chooseChange }: ChangesProps): JSX.Element {
  return (
    <Table
      keyOf={byId}
      rows={changes}
      columns={CHANGE_COLUMNS}
      pageSize={10}
      empty={
        <Empty
          title="No changes"
          text="The audit log has flushes and deleted tables, but no single keys or items."
        />
      }
      actions={(entry) => (
        <button
          class="button small"
          aria-label={`Just before: ${actionOf(entry)}`}
          aria-pressed={entry.id === chosen.entry?.id}
          onClick={() => chooseChange(entry)}
        >
          Just before
        </button>
      )}
    />
  );
}
