// The elements of a hash, list, set, sorted set or stream, page by page, and a stream's groups.
import type { JSX } from "preact";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { fullPage, isEditable, rowsOf, shown } from "../../model/index";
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

export function columnsOf({ columns = [] }: RedisType): TableColumn<ElementRow>[] {
  return columns.map((title, at) => values<ElementRow>(title, ({ cells }) => cells[at], 1000));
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
          fullPage(PAGE, cursor, goesOn, (wish) =>
            type.pieces!(commandsOn(client, chosen, signal), { ...wish, text }),
          )
        }
        empty={<p class="loading">{text === "" ? "It has no elements." : "No element matches."}</p>}
        show={(rows) => (
          <Table
            rows={rows}
            pageSize={rows.length}
            columns={columnsOf(type)}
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
      return rows.map((row) => new Map(rowsOf(row as unknown[], 2).map(({ cells }) => [cells[0], cells[1]])));
    },
    { version: changes },
  );
  const columns = Object.entries(GROUP_TITLES).map(([name, title]) =>
    values<Map<unknown, unknown>>(title, (group) => group.get(name) ?? "unknown", 200),
  );
  return (
    <>
      <Trouble errors={[error]} />
      {groups.length > 0 && <Table rows={groups} pageSize={5} columns={columns} />}
    </>
  );
}
