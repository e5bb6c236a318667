// Every change of the control plane, refused ones included, newest first.
import type { JSX } from "preact";
import type { AuditEntry } from "../../../../client/index";
import { POLL_MS } from "../../app/cluster";
import { useSession } from "../../app/session";
import { actionOf, dateAndTime, shown, wayOf } from "../../model/index";
import { Card, Empty, Paged, Table, TwoLines, byId, statusOf, useSearch } from "../../parts/index";
import type { TableColumn } from "../../parts/index";

const PAGE = 25;
const PERIODS = { "Any time": 0, "Last hour": 1, "Last day": 24, "Last week": 168 };
/** By the first part of an action's name. */
const SUBJECTS = {
  "": "Any subject",
  database: "Deleted databases",
  table: "Deleted tables",
  user: "Users",
  auth: "Logins",
  access_key: "Access keys",
  config: "Settings",
  shard: "Shards",
  job: "Jobs",
  node: "Nodes",
  replica: "Copies",
  backup: "Backups",
  archive: "Continuous backup",
};
const HOUR_MS = 3_600_000;

const COLUMNS: readonly TableColumn<AuditEntry>[] = [
  { title: "Time", cell: ({ timestamp }) => <span class="soft">{dateAndTime(timestamp)}</span> },
  {
    title: "User",
    cell: (entry) => <TwoLines first={shown(entry.user) || "Unknown"} second={wayOf(entry)} />,
  },
  { title: "Action", kind: "text", cell: actionOf },
  {
    title: "Result",
    cell: ({ success, count }) =>
      statusOf([
        success ? "good" : "bad",
        (success ? "Done" : "Failed") + (count > 1 ? ` ${count} times` : ""),
      ]),
  },
  {
    title: "Details",
    kind: "text",
    cell: ({ detail, error }) => (
      <>
        <span class="soft">{shown(detail, 300)}</span>
        <p class="soft">{shown(error, 300)}</p>
      </>
    ),
  },
];

export function AuditLog(): JSX.Element {
  const { client } = useSession();
  const search = useSearch();
  const [user, action] = ["user", "action"].map((name) => search.text(name).trim() || undefined);
  const hours = Number(search.text("hours"));
  const tools = (
    <form class="row" onSubmit={search.submit}>
      <input name="user" aria-label="User" placeholder="User" size={12} spellcheck={false} />
      <select name="action" aria-label="Subject">
        {Object.entries(SUBJECTS).map(([value, title]) => (
          <option value={value}>{title}</option>
        ))}
      </select>
      <select name="hours" aria-label="Period">
        {Object.entries(PERIODS).map(([title, value]) => (
          <option value={value}>{title}</option>
        ))}
      </select>
      <button class="button">Filter</button>
    </form>
  );
  return (
    <Card title="Audit log" tools={tools}>
      <Paged
        key={search.round}
        everyMs={2 * POLL_MS}
        load={async (before, options) => {
          const since = hours === 0 ? undefined : new Date(Date.now() - hours * HOUR_MS);
          const rows = await client.manager.audit({ user, action, since, before, limit: PAGE + 1 }, options);
          return { rows: rows.slice(0, PAGE), next: rows.length > PAGE ? rows[PAGE - 1]!.id : null };
        }}
        empty={
          <Empty
            title="No entries"
            text="Changes of shards, nodes, users and settings are recorded here, whichever way they come."
          />
        }
        show={(rows) => <Table keyOf={byId} rows={rows} columns={COLUMNS} pageSize={PAGE} />}
      />
    </Card>
  );
}
