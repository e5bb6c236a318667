// DynamoDB tables, and their items through PartiQL.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Statement } from "../../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import type { Question } from "../../app/session";
import {
  CHANGED,
  capitalized,
  deletionOf,
  messageOf,
  plainOf,
  shown,
  textOfItem,
  updateOf,
} from "../../model/index";
import type { Item } from "../../model/index";
import { AskButton, Card, Empty, Facts, Paged, Table, TextField, values } from "../../parts/index";
import { Choices } from "./choices";

interface Description {
  readonly TableStatus: string;
  readonly KeySchema: readonly { readonly AttributeName: string }[];
  readonly GlobalSecondaryIndexes?: readonly { readonly IndexName: string }[];
}

const PAGE = 20;
const MOST_COLUMNS = 8;
const HINT = 'In DynamoDB\'s JSON, such as { "S": "text" }, { "N": "7" } or { "BOOL": true }.';

export function Tables(): JSX.Element {
  const { client } = useSession();
  const [chosen, choose] = useState<string>();
  return (
    <div class="browser">
      <Card title="Tables">
        <Paged
          load={async (after, options) => {
            const { tables, next } = await client.listTables(after, options);
            choose((earlier) => earlier ?? tables[0]);
            return { rows: tables, next };
          }}
          empty={<Empty title="No tables yet" text="Create one with any AWS SDK, at the DynamoDB port." />}
          show={(names) => <Choices items={names} chosen={chosen} choose={choose} />}
        />
      </Card>
      {chosen === undefined ? (
        <div class="card centred">
          <p class="loading">A table's keys and items appear here.</p>
        </div>
      ) : (
        <Items key={chosen} name={chosen} />
      )}
    </div>
  );
}

function Items({ name }: { name: string }): JSX.Element {
  const { client } = useSession();
  const loaded = useLoaded((options) => client.describeTable<Description>(name, options));
  const table = loaded.value;
  if (table === undefined) return <Card title={name} loaded={loaded} />;
  const keys = table.KeySchema.map(({ AttributeName }) => AttributeName);
  return (
    <Card title={name} tools={<span class="tag quiet">{capitalized(table.TableStatus.toLowerCase())}</span>}>
      <div class="card-body">
        <Facts
          facts={{
            "Partition key": keys[0],
            "Sort key": keys[1],
            "Global indexes": table.GlobalSecondaryIndexes?.map(({ IndexName }) => IndexName).join(", "),
          }}
        />
      </div>
      <Paged
        load={async (nextToken, { signal }) => {
          const { rows, next_token } = await client.query<Item>(`SELECT * FROM "${name}"`, [], {
            limit: PAGE,
            typed: true,
            nextToken,
            signal,
          });
          return { rows, next: next_token };
        }}
        empty={<Empty title="This table has no items" />}
        show={(items) => <ItemTable table={name} items={items} keys={keys} />}
      />
    </Card>
  );
}

function ItemTable({
  table,
  items,
  keys,
}: {
  table: string;
  items: readonly Item[];
  keys: readonly string[];
}): JSX.Element {
  const { client, may } = useSession();
  const names = [...new Set([...keys, ...items.flatMap(Object.keys)])];
  const own = names.slice(0, MOST_COLUMNS);
  const columns = own.map((name) =>
    values<Item>(shown(name, 60), (item) => (Object.hasOwn(item, name) ? plainOf(item[name]!) : ""), 300),
  );
  const restOf = (item: Item): unknown =>
    plainOf({ M: Object.fromEntries(Object.entries(item).filter(([name]) => !own.includes(name))) });
  if (names.length > own.length) columns.push(values("Other attributes", restOf, 300));
  const actions = (item: Item): JSX.Element => {
    const of = keys.map((name) => shown(plainOf(item[name]!), 60)).join(", ");
    const run = async ({ query, params }: Statement, report: string): Promise<string> => {
      await client.query(query, params, { typed: true }).catch((error: unknown) => {
        throw messageOf(error).startsWith("ConditionalCheckFailed") ? new Error(CHANGED) : error;
      });
      return report;
    };
    const edit = (): Question => ({
      title: `Edit ${of}`,
      text: "Only the attributes that you change are written.",
      verb: "Save",
      isWide: true,
      fields: <TextField label="Item" value={textOfItem(item)} hint={HINT} />,
      async act(_, answers) {
        const update = updateOf(table, keys, item, answers.text("Item"));
        return update === undefined ? "Nothing has changed." : run(update, "The item is saved.");
      },
    });
    const remove = (): Question => ({
      title: `Delete ${of}?`,
      text: "The whole item goes. Only a backup can bring it back.",
      verb: "Delete the item",
      isDangerous: true,
      act: () => run(deletionOf(table, keys, item), "The item is deleted."),
    });
    return (
      <>
        <AskButton verb="Edit" of={of} ask={edit} />
        <AskButton verb="Delete" of={of} ask={remove} />
      </>
    );
  };
  return <Table rows={items} columns={columns} pageSize={PAGE} {...(may.changeData && { actions })} />;
}
