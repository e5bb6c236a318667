// DynamoDB tables, and their items through PartiQL.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { shown } from "../../model/index";
import { Card, Empty, Facts, Paged, Table, values } from "../../parts/index";
import { Choices } from "./choices";

type Item = Readonly<Record<string, unknown>>;

interface Description {
  readonly TableStatus: string;
  readonly KeySchema: readonly { readonly AttributeName: string }[];
  readonly GlobalSecondaryIndexes?: readonly { readonly IndexName: string }[];
}

const PAGE = 20;
const MOST_COLUMNS = 8;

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
    <Card title={name} tools={<span class="tag quiet">{table.TableStatus.toLowerCase()}</span>}>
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
            nextToken,
            signal,
          });
          return { rows, next: next_token };
        }}
        empty={<Empty title="This table has no items" />}
        show={(items) => <ItemTable items={items} keys={keys} />}
      />
    </Card>
  );
}

function ItemTable({ items, keys }: { items: readonly Item[]; keys: readonly string[] }): JSX.Element {
  const names = [...new Set([...keys, ...items.flatMap(Object.keys)])];
  const own = names.slice(0, MOST_COLUMNS);
  const columns = own.map((name) =>
    values<Item>(shown(name, 60), (item) => (Object.hasOwn(item, name) ? item[name] : ""), 300),
  );
  const restOf = (item: Item): Item =>
    Object.fromEntries(Object.entries(item).filter(([name]) => !own.includes(name)));
  if (names.length > own.length) columns.push(values("Other attributes", restOf, 300));
  return <Table rows={items} columns={columns} pageSize={PAGE} />;
}
