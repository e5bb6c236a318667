// The keys with which clients of the DynamoDB API sign their requests.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AccessKey } from "../../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import { useSession } from "../../app/session";
import type { Question } from "../../app/session";
import { shown } from "../../model/index";
import { Ago, AskButton, Card, Dialog, Empty, Field, Table, byId } from "../../parts/index";
import type { TableColumn } from "../../parts/index";

const COLUMNS: readonly TableColumn<AccessKey>[] = [
  { title: "Key id", cell: ({ id }) => <code>{id}</code> },
  { title: "User", kind: "text", cell: ({ username }) => shown(username, 200) },
  { title: "Created", cell: (key) => <Ago time={key.created_at} /> },
];
const NO_KEYS = "Once the cluster has a password, DynamoDB clients need a key to sign their requests.";

export function AccessKeys(): JSX.Element {
  const { me } = useSession();
  const keys = usePolled((manager, options) => manager.listAccessKeys(options), 5 * POLL_MS);
  const [created, setCreated] = useState<AccessKey & { secret: string }>();
  const create = (): Question => ({
    title: "Create an access key",
    text: "Requests that are signed with it have the rights of its user.",
    verb: "Create the key",
    fields: <Field label="User" name="username" defaultValue={me.username} required />,
    async act(manager, answers) {
      setCreated(await manager.createAccessKey(answers.text("username")));
      return "";
    },
  });
  const close = (): void => setCreated(undefined);
  const select = ({ currentTarget }: Event): void => (currentTarget as HTMLInputElement).select();
  return (
    <Card
      title="Access keys"
      loaded={keys}
      tools={<AskButton verb="Create a key" size="primary" ask={create} />}
    >
      {keys.value && (
        <Table
          keyOf={byId}
          rows={keys.value}
          columns={COLUMNS}
          actions={(key) => <AskButton verb="Delete" of={key.id} ask={() => remove(key)} />}
          empty={<Empty title="No access keys yet" text={NO_KEYS} />}
        />
      )}
      {created && (
        <Dialog title="Copy the secret" close={close}>
          <p>It is shown only this once.</p>
          {Object.entries({ AWS_ACCESS_KEY_ID: created.id, AWS_SECRET_ACCESS_KEY: created.secret }).map(
            ([label, value]) => (
              <Field label={label} class="mono" readOnly value={value} onFocus={select} />
            ),
          )}
          <footer>
            <button class="button primary" onClick={close}>
              Done
            </button>
          </footer>
        </Dialog>
      )}
    </Card>
  );
}

function remove({ id }: AccessKey): Question {
  return {
    title: `Delete the key ${id}?`,
    text: "Clients that sign with it are refused. This cannot be undone.",
    verb: "Delete the key",
    isDangerous: true,
    act: (manager) => manager.deleteAccessKey(id).then(() => "The key is deleted."),
  };
}
