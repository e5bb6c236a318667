// A range of the ordered keys that gRPC clients use.
import type { JSX } from "preact";
import type { Client, OrderedPage } from "../../../../client/index";
import { useSession } from "../../app/session";
import type { Question } from "../../app/session";
import { CHANGED, base64Of, isEditable, shown } from "../../model/index";
import { AskButton, Card, Empty, Paged, Table, TextField, useSearch, values } from "../../parts/index";
import type { TableColumn } from "../../parts/index";

type Row = OrderedPage["rows"][number];

const PAGE = 20;
const COLUMNS: readonly TableColumn<Row>[] = [
  values("Key", ({ key }) => key, 300),
  values("Value", ({ value }) => value, 1000),
];

export function OrderedKeys(): JSX.Element {
  const { client, may } = useSession();
  const search = useSearch();
  const [start, end] = [search.text("start"), search.text("end")];
  const actions = (row: Row): JSX.Element => (
    <>
      {isEditable(row.value) && (
        <AskButton verb="Edit" of={shown(row.key, 60)} ask={() => edit(client, row)} />
      )}
      <AskButton verb="Delete" of={shown(row.key, 60)} ask={() => remove(client, row)} />
    </>
  );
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
        show={(rows) => (
          <Table rows={rows} columns={COLUMNS} pageSize={PAGE} {...(may.changeData && { actions })} />
        )}
      />
    </Card>
  );
}

function edit(client: Client, { key, value }: Row): Question {
  return {
    title: `Edit ${shown(key, 60)}`,
    text: "Clients see the change at once.",
    verb: "Save",
    isWide: true,
    fields: <TextField label="Value" value={value as string} />,
    async act(_, answers) {
      const start = base64Of(key);
      const [current] = (
        await client.scanOrderedKeys({ start, end: btoa(`${atob(start)}\0`), encoding: "base64" })
      ).rows;
      if (current?.value !== base64Of(value!)) throw new Error(CHANGED);
      await client.writeOrderedKey(key, answers.text("Value"));
      return "The change is saved.";
    },
  };
}

function remove(client: Client, { key }: Row): Question {
  return {
    title: `Delete ${shown(key, 60)}?`,
    text: "Only a backup can bring it back.",
    verb: "Delete the key",
    isDangerous: true,
    act: () => client.writeOrderedKey(key, null).then(() => "The key is deleted."),
  };
}
