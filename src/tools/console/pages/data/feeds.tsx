// The feeds of changes, and how far their consumer groups are behind.
import type { JSX } from "preact";
import type { Client } from "../../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { addressOfKey, capitalized, duration, fieldsOf, shown, whole } from "../../model/index";
import { Card, Empty, Facts, Table, numbers, statusOf, values } from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { commandsOn } from "./key-commands";

interface Group {
  readonly facts: ReadonlyMap<unknown, unknown>;
  /** The age of the oldest entry that the group has not received; 0 if there is none. */
  readonly behindMs: number;
}

const POLL_MS = 2000;
/** A feed has few groups. Each costs a request. */
const MOST_GROUPS = 50;

const countOf = (title: string, name: string): TableColumn<Group> =>
  numbers(
    title,
    ({ facts }) => Number(facts.get(name) ?? NaN),
    (count) => (Number.isNaN(count) ? "unknown" : whole(count)),
  );
const COLUMNS: readonly TableColumn<Group>[] = [
  values("Group", ({ facts }) => facts.get("name"), 200),
  countOf("Consumers", "consumers"),
  countOf("Not delivered", "lag"),
  numbers(
    "Behind by",
    ({ behindMs }) => behindMs,
    (ms) => (ms === 0 ? "nothing" : duration(ms)),
  ),
  countOf("Not acknowledged", "pending"),
];

export function Feeds(): JSX.Element {
  const { client } = useSession();
  const loaded = useLoaded(
    async ({ signal }) => (await client.query("FEED LIST", [], { signal })).rows.map(fieldsOf),
    { everyMs: POLL_MS },
  );
  const feeds = loaded.value ?? [];
  if (feeds.length > 0 && loaded.error === undefined)
    return (
      <>
        {feeds.map((feed) => (
          <Feed key={feed.get("name")} feed={feed} />
        ))}
      </>
    );
  return (
    <Card title="Feeds" loaded={loaded}>
      {loaded.value?.length === 0 && (
        <Empty
          title="No feeds yet"
          text="A feed reports the changes of some keys in a stream. FEED CREATE makes one."
        />
      )}
    </Card>
  );
}

function Feed({ feed }: { feed: ReadonlyMap<unknown, unknown> }): JSX.Element {
  const { client } = useSession();
  const [key, state] = [feed.get("stream") as string, feed.get("state") as string];
  const loaded = useLoaded(({ signal }) => groupsOf(client, key, signal), { everyMs: POLL_MS });
  return (
    <Card
      title={shown(feed.get("name"))}
      tools={statusOf([state === "current" ? "good" : "warn", capitalized(state)])}
      loaded={loaded}
    >
      <div class="card-body key-facts">
        <Facts
          facts={{
            Keys: <code>{shown(feed.get("match"), 200)}</code>,
            Stream: <a href={addressOfKey({ key, database: 0 })}>{key}</a>,
            Entries: loaded.value && whole(loaded.value.length),
            Kept: duration(Number(feed.get("keep-ms"))),
          }}
        />
      </div>
      {loaded.value && loaded.value.groupCount > MOST_GROUPS && (
        <p class="card-body soft">
          These are the first {MOST_GROUPS} of {whole(loaded.value.groupCount)} consumer groups.
        </p>
      )}
      {loaded.value && (
        <Table
          rows={loaded.value.groups}
          columns={COLUMNS}
          pageSize={10}
          empty={<p class="loading">No consumer group reads it.</p>}
        />
      )}
    </Card>
  );
}

async function groupsOf(
  client: Client,
  key: string,
  signal: AbortSignal,
): Promise<{ length: number; groupCount: number; groups: Group[] }> {
  const run = commandsOn(client, { key, database: 0 }, signal);
  const [[length], rows, time] = await Promise.all([
    run("XLEN"),
    run("XINFO GROUPS $1"),
    client.query<string>("TIME", [], { signal }),
  ]);
  const nowMs = Number(time.rows[0]) * 1000 + Number(time.rows[1]) / 1000;
  const groups = rows.slice(0, MOST_GROUPS).map(async (row) => {
    const facts = fieldsOf(row);
    const [next] = (await run("XRANGE $1 $2 + COUNT 1", `(${String(facts.get("last-delivered-id"))}`)) as [
      string,
    ][];
    return { facts, behindMs: next === undefined ? 0 : Math.max(1, nowMs - parseInt(next[0], 10)) };
  });
  return { length: length as number, groupCount: rows.length, groups: await Promise.all(groups) };
}
