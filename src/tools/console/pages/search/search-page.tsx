// The search indexes with their progress, sizes and failures, and a box for queries. All of it runs with the user's own ACL rules.
import type { JSX } from "preact";
import { POLL_MS } from "../../app/cluster";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import {
  bytes,
  counted,
  duration,
  failedIndex,
  foundOf,
  indexOf,
  isSilence,
  joined,
  messageOf,
  shown,
  whole,
} from "../../model/index";
import type { Found, SearchIndex } from "../../model/index";
import {
  Card,
  Empty,
  Meter,
  PageHead,
  Table,
  TwoLines,
  numbers,
  statusOf,
  useSearch,
  values,
} from "../../parts/index";
import type { TableColumn } from "../../parts/index";

const RESULTS = 20;
const TIMEOUT_MS = 5000;

const INDEX_COLUMNS: readonly TableColumn<SearchIndex>[] = [
  {
    title: "Index",
    kind: "text",
    cell: ({ name, fields }) => <TwoLines first={shown(name, 60)} second={shown(fields.join(", "), 200)} />,
  },
  {
    title: "State",
    cell: ({ name, state, builtShare }) => (
      <TwoLines
        first={statusOf(state)}
        second={builtShare < 1 && <Meter share={builtShare} label={`Build of ${name}`} tone={state[0]} />}
      />
    ),
  },
  numbers("Documents", ({ documents }) => documents, whole),
  numbers("Disk", ({ diskBytes }) => diskBytes, bytes),
  numbers("Memory", ({ memoryBytes }) => memoryBytes, bytes),
  {
    title: "Failures",
    kind: "text",
    order: ({ failures }) => failures,
    cell: ({ failures, lastFailure }) => (
      <TwoLines first={whole(failures)} second={lastFailure && shown(lastFailure, 200)} />
    ),
  },
];

const FOUND_COLUMNS: readonly TableColumn<Found>[] = [
  values("Key", ({ key }) => key, 100),
  numbers(
    "Score",
    ({ score }) => score,
    (score) => score.toFixed(2),
  ),
  values("Document", ({ content }) => content, 400),
];

export function SearchPage(): JSX.Element {
  const { client } = useSession();
  const loaded = useLoaded(
    async (options) => {
      const indexes: SearchIndex[] = [];
      for (const name of (await client.query<string>("FT._LIST", [], options)).rows) {
        try {
          indexes.push(indexOf((await client.query("FT.INFO", [name], options)).rows));
        } catch (error) {
          if (isSilence(error)) throw error;
          indexes.push(failedIndex(name, messageOf(error)));
        }
      }
      return indexes;
    },
    { everyMs: 2 * POLL_MS },
  );
  const indexes = loaded.value;
  return (
    <>
      <PageHead
        title="Search"
        lead="The indexes of all shards. Their sizes are those of the leaders' copies."
      />
      <Card title="Indexes" note={indexes && whole(indexes.length)} loaded={loaded}>
        {indexes && (
          <Table
            rows={indexes}
            columns={INDEX_COLUMNS}
            keyOf={({ name }) => name}
            empty={<Empty title="No indexes yet" text="Create one with FT.CREATE, from any Redis client." />}
          />
        )}
      </Card>
      {indexes !== undefined && indexes.length > 0 && <QueryCard names={indexes.map(({ name }) => name)} />}
    </>
  );
}

function shownOf(total: number, listed: number): string {
  const documents = counted(total, "document");
  return listed < total ? `The first ${whole(listed)} of ${documents}` : documents;
}

function QueryCard({ names }: { names: readonly string[] }): JSX.Element {
  const { client } = useSession();
  const search = useSearch();
  const [index, query] = [search.text("index") || names[0]!, search.text("query").trim() || "*"];
  const loaded = useLoaded(
    async (options) => {
      const words = [index, query, "WITHSCORES", "LIMIT", 0, RESULTS, "DIALECT", 2, "TIMEOUT", TIMEOUT_MS];
      const { rows, latency_ms } = await client.query("FT.SEARCH", words, options);
      return { ...foundOf(rows), ms: latency_ms };
    },
    { subject: search.round },
  );
  const result = loaded.value;
  const tools = (
    <form class="row" onSubmit={search.submit}>
      <select name="index" aria-label="Index">
        {names.map((name) => (
          <option value={name}>{shown(name, 60)}</option>
        ))}
      </select>
      <input
        name="query"
        class="mono"
        aria-label="Search for"
        placeholder="king @price:[0 20]"
        spellcheck={false}
      />
      <button class="button primary">Search</button>
    </form>
  );
  return (
    <Card
      title="Query"
      note={result && joined(shownOf(result.total, result.found.length), duration(result.ms))}
      tools={tools}
      loaded={loaded}
    >
      {result && (
        <Table rows={result.found} columns={FOUND_COLUMNS} empty={<Empty title="Nothing matches" />} />
      )}
    </Card>
  );
}
