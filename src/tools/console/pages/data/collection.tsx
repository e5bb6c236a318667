// The elements of a hash, list, set, sorted set or stream, page by page, and a stream's groups.
import type { JSX } from "preact";
import { BasaltError } from "../../../../client/index";
import type { Client, Param } from "../../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { duration, fieldsOf, fullPage, isEditable, placeOfScore, rowsOf, shown } from "../../model/index";
import type { ChosenKey, ElementRow, RedisType } from "../../model/index";
import { AskButton, Paged, Table, Trouble, useSearch, values } from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import type { KeyChanges } from "./key-changes";
import { commandsOn } from "./key-commands";

interface CollectionProps {
  readonly chosen: ChosenKey;
  readonly type: RedisType;
  readonly changes: KeyChanges;
}

const PAGE = 20;
/** By the names in the reply of XINFO GROUPS. */
const GROUP_TITLES = {
  name: "Group",
  consumers: "Consumers",
  pending: "Pending",
  "last-delivered-id": "Last delivered",
  lag: "Not delivered",
};

const MOST_CHARACTERS = 1000;
const MOST_FIELDS = 30;
const FIELDS: TableColumn<ElementRow> = {
  title: "Fields",
  kind: "text",
  cell({ cells }) {
    const fields = rowsOf(cells[1] as unknown[], 2);
    return (
      <dl class="fields">
        {fields.slice(0, MOST_FIELDS).flatMap(({ cells: [name, value] }) => [
          <dt class="soft mono">{shown(name, 100)}</dt>,
          <dd>
            <code>{shown(value, MOST_CHARACTERS)}</code>
          </dd>,
        ])}
        {fields.length > MOST_FIELDS && <dt class="soft">and {fields.length - MOST_FIELDS} more</dt>}
      </dl>
    );
  },
};
/** No command tells places from other sorted sets. */
const PLACES: TableColumn<ElementRow> = {
  title: "As a place",
  kind: "text",
  cell: ({ cells }) => placeOfScore(cells[1]),
};

const EXPIRES: TableColumn<ElementRow> = {
  title: "Expires",
  cell: ({ ttlMs }) => (ttlMs === undefined ? <span class="soft">Never</span> : `In ${duration(ttlMs)}`),
};

export function columnsOf(
  { columns = [] }: RedisType,
  rows: readonly ElementRow[],
): TableColumn<ElementRow>[] {
  const plain = columns.map((title, at) =>
    title === FIELDS.title ? FIELDS : values<ElementRow>(title, ({ cells }) => cells[at], MOST_CHARACTERS),
  );
  if (rows.some(({ ttlMs }) => ttlMs !== undefined)) return [...plain, EXPIRES];
  const arePlaces = columns[1] === "Score" && rows.every(({ cells }) => placeOfScore(cells[1]) !== undefined);
  return arePlaces ? [...plain, PLACES] : plain;
}

/** A user may be allowed to read the fields, but not their times. */
async function withTimes(
  client: Client,
  { key, database }: ChosenKey,
  rows: readonly ElementRow[],
  signal: AbortSignal,
): Promise<readonly ElementRow[]> {
  if (rows.length === 0) return rows;
  const words = [key, "FIELDS", rows.length, ...rows.map(({ cells }) => cells[0] as Param)];
  try {
    const times = (await client.query<number>("HPTTL", words, { database, signal })).rows;
    return rows.map((row, at) => (times[at]! >= 0 ? { ...row, ttlMs: times[at]! } : row));
  } catch (error) {
    if (error instanceof BasaltError && error.status === 403) return rows;
    throw error;
  }
}

export function Collection({ chosen, type, changes }: CollectionProps): JSX.Element {
  const { client, may } = useSession();
  const search = useSearch();
  const text = search.text("text");
  const actions = (row: ElementRow): JSX.Element => {
    const of = shown(row.cells[0], 60);
    return (
      <>
        {type.element?.write !== undefined && isEditable(row.cells.at(-1)) && (
          <AskButton verb="Edit" of={of} ask={() => changes.editElement(row)} />
        )}
        <AskButton verb="Remove" of={of} ask={() => changes.removeElement(row)} />
      </>
    );
  };
  return (
    <>
      <form class="key-search" onSubmit={search.submit}>
        <input
          type="search"
          name="text"
          aria-label="Text of elements"
          placeholder="Text"
          spellcheck={false}
        />
        <button class="button">Search</button>
      </form>
      <Paged<ElementRow>
        key={search.round}
        load={(cursor, { signal }, goesOn) =>
          fullPage(PAGE, cursor, goesOn, async (wish) => {
            const { rows, next } = await type.pieces!(commandsOn(client, chosen, signal), { ...wish, text });
            return { rows: type.hasFieldTimes ? await withTimes(client, chosen, rows, signal) : rows, next };
          })
        }
        empty={<p class="loading">{text === "" ? "It has no elements." : "No element matches."}</p>}
        show={(rows) => (
          <Table
            rows={rows}
            pageSize={rows.length}
            columns={columnsOf(type, rows)}
            {...(may.changeData && { actions })}
          />
        )}
      />
    </>
  );
}

export function StreamGroups({ chosen }: { chosen: ChosenKey }): JSX.Element {
  const { client, changes } = useSession();
  const { value: groups = [], error } = useLoaded(
    async ({ signal }) => {
      const rows = await commandsOn(client, chosen, signal)("XINFO GROUPS $1");
      return rows.map(fieldsOf);
    },
    { version: changes },
  );
  const columns = Object.entries(GROUP_TITLES).map(([name, title]) =>
    values<ReadonlyMap<unknown, unknown>>(title, (group) => group.get(name) ?? "unknown", 200),
  );
  return (
    <>
      <Trouble errors={[error]} />
      {groups.length > 0 && <Table rows={groups} pageSize={5} columns={columns} />}
    </>
  );
}
