// A range of the ordered keys that gRPC clients use.
import type { JSX } from "preact";
import type { OrderedPage } from "../../../client/index";
import { useSession } from "../../app/session";
import { Card, Empty, Paged, Table, useSearch, values } from "../../parts/index";
import type { TableColumn } from "../../parts/index";

const PAGE = 20;
const COLUMNS: readonly TableColumn<OrderedPage["rows"][number]>[] = [
  values("Key", ({ key }) => key, 300),
  values("Value", ({ value }) => value, 1000),
];

export function OrderedKeys(): JSX.Element {
  const { client } = useSession();
  const search = useSearch();
  const [start, end] = [search.text("start"), search.text("end")];
  const tools = (
    <form class="row" onSubmit={search.submit}>
      <input name="start" aria-label="From this key" placeholder="From this key" spellcheck={false} />
      <input name="end" aria-label="Before this key" placeholder="Before this key" spellcheck={false} />
      <button class="button">Scan</button>
    </form>
  );
  return (
    <Card title="Ordered keys" tools={tools}>
      <Paged
        key={search.round}
        load={async (cursor, options) => {
          const { rows, next_token } = await client.scanOrderedKeys(
            { start, end, limit: PAGE, next_token: cursor },
            options,
          );
          return { rows, next: next_token };
        }}
        empty={
          start + end === "" ? (
            <Empty
              title="No ordered keys yet"
              text="gRPC clients write them with RawKV and TransactionalKV."
            />
          ) : (
            <Empty title="This range has no keys" />
          )
        }
        show={(rows) => <Table rows={rows} columns={COLUMNS} pageSize={PAGE} />}
      />
    </Card>
  );
}
