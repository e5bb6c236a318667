// The Redis keys that are used most, and the largest ones.
import type { JSX } from "preact";
import type { HotKey, LargeKey, LargestKeys } from "../../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { loadTypeViews } from "../../app/type-views";
import type { Question } from "../../app/session";
import { addressOfKey, ago, bytes, compact, counted, percent, redisType, shown } from "../../model/index";
import type { Tone } from "../../model/index";
import { AskButton, Card, Empty, Meter, NodeLink, Table, numbers, statusOf } from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { SilentNodes } from "./silent-nodes";

const KEY: TableColumn<HotKey | LargeKey> = {
  title: "Key",
  kind: "text",
  cell: (row) => <KeyName row={row} />,
};
const PLACE: readonly TableColumn<HotKey | LargeKey>[] = [
  { title: "Shard", cell: ({ shard_id: id }) => id && <a href={`#/shards/${id}`}>Shard {id}</a> },
  { title: "Leader", cell: ({ node }) => <NodeLink id={node} /> },
];
const SEARCH_POLL_MS = 1000;

export function HotKeysCard(): JSX.Element {
  const loaded = usePolled((manager, options) => manager.hotKeys({}, options));
  const { value } = loaded;
  const shareOf = (key: HotKey): number =>
    (key.reads_per_second + key.writes_per_second) / (value!.uses_per_second || 1);
  const columns: TableColumn<HotKey>[] = [
    KEY,
    {
      title: "Share",
      order: shareOf,
      cell: (key) => (
        <span class="named">
          <Meter share={shareOf(key)} label="Share of all uses" tone="good" />
          {percent(shareOf(key))}
        </span>
      ),
    },
    numbers("Reads/s", (key) => key.reads_per_second, compact),
    numbers("Writes/s", (key) => key.writes_per_second, compact),
    ...PLACE,
  ];
  const empty = (
    <Empty title="No key is in use" text="No Redis command has named a key in the last two seconds." />
  );
  const tools = <span class="soft">Watched for two seconds at a time</span>;
  return (
    <Card title="Hot keys" tools={tools} loaded={loaded}>
      <SilentNodes of={value} />
      {value && <Table rows={value.keys} columns={columns} pageSize={10} empty={empty} />}
    </Card>
  );
}

export function LargestKeysCard(): JSX.Element {
  const { manager, changes } = useSession();
  const loaded = useLoaded<LargestKeys>((options) => manager.largestKeys(options), {
    version: changes,
    everyMs: (last) => (last?.finished === true ? 5 * POLL_MS : SEARCH_POLL_MS),
  });
  const { value } = loaded;
  const views = useLoaded(loadTypeViews);
  const columns: TableColumn<LargeKey>[] = [
    KEY,
    { title: "Type", cell: ({ type }) => redisType(type, views.value).title },
    numbers("Size", (key) => key.bytes, bytes),
    ...PLACE,
  ];
  return (
    <Card title="Largest keys" tools={<AskButton verb="Search again" ask={searchAgain} />} loaded={loaded}>
      <SilentNodes of={value} />
      {value && <p class="card-body">{statusOf(stateOfSearch(value))}</p>}
      {value && value.keys.length > 0 && <Table rows={value.keys} columns={columns} pageSize={10} />}
    </Card>
  );
}

function stateOfSearch({ finished, has_gaps, examined_keys, started_at }: LargestKeys): [Tone, string] {
  const keys = counted(examined_keys, "key");
  if (!finished) return ["busy", `Searching: ${keys} so far. The search goes on while this page is open.`];
  const when = started_at === null ? "" : ` It began ${ago(Date.now() - Date.parse(started_at))}.`;
  return has_gaps
    ? ["warn", `The search has seen ${keys}, but passed over some, because a shard lost its leader.${when}`]
    : ["good", `The search has seen ${keys}.${when}`];
}

function searchAgain(): Question {
  return {
    title: "Search all keys again?",
    text: "Each node reads up to 20,000 keys a second, with pauses for its clients.",
    verb: "Search",
    act: (manager) => manager.searchLargestKeys().then(() => ""),
  };
}

function KeyName({ row: { key, key_is_cut, database } }: { row: HotKey | LargeKey }): JSX.Element {
  const { may } = useSession();
  if (key === null) return <span class="soft">A key that you may not read</span>;
  const name = <code>{shown(key, 300)}</code>;
  return (
    <>
      {may.useData && !key_is_cut ? <a href={addressOfKey({ key, database })}>{name}</a> : name}
      {database > 0 && <span class="soft"> db {database}</span>}
    </>
  );
}
