// The keys with which clients of the DynamoDB API sign their requests.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AccessKey } from "../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import { useSession } from "../../app/session";
import { shown } from "../../model/values";
import { Dialog, Field } from "../../parts/dialog";
import { Icon } from "../../parts/icon";
import { Ago, Card, Empty, Pending, Trouble } from "../../parts/marks";
import { Table } from "../../parts/table";
import type { TableColumn } from "../../parts/table";

export function AccessKeys(): JSX.Element {
  const { manager, me, ask } = useSession();
  const { value: keys, error } = usePolled(
    (manager, options) => manager.listAccessKeys(options),
    5 * POLL_MS,
  );
  const [created, setCreated] = useState<AccessKey & { secret: string }>();
  const create = (): void =>
    ask({
      title: "Create an access key",
      text: "Requests that are signed with it have the rights of its user.",
      verb: "Create the key",
      fields: <Field label="User" name="username" defaultValue={me.username} required />,
      async act(answers) {
        setCreated(await manager.createAccessKey(answers.text("username")));
        return "";
      },
    });
  const remove = ({ id }: AccessKey): void =>
    ask({
      title: `Delete the key ${id}?`,
      text: "Clients that sign with it are refused. This cannot be undone.",
      verb: "Delete the key",
      isDangerous: true,
      act: () => manager.deleteAccessKey(id).then(() => "The key is deleted."),
    });
  const columns: TableColumn<AccessKey>[] = [
    { title: "Key id", cell: ({ id }) => <code>{id}</code> },
    { title: "User", kind: "text", cell: ({ username }) => shown(username, 200) },
    { title: "Created", cell: (key) => <Ago time={key.created_at} /> },
    {
      title: "Actions",
      kind: "actions",
      cell: (key) => (
        <button class="button small" aria-label={`Delete ${key.id}`} onClick={() => remove(key)}>
          Delete
        </button>
      ),
    },
  ];
  const close = (): void => setCreated(undefined);
  const select = ({ currentTarget }: Event): void => (currentTarget as HTMLInputElement).select();
  return (
    <Card
      title="Access keys"
      tools={
        <button class="button primary" onClick={create}>
          <Icon name="plus" />
          Create a key
        </button>
      }
    >
      {keys ? <Trouble errors={[error]} /> : <Pending error={error} />}
      {keys?.length === 0 && (
        <Empty
          title="No access keys yet"
          text="Once the cluster has a password, DynamoDB clients need a key to sign their requests."
        />
      )}
      {keys !== undefined && keys.length > 0 && (
        <Table rows={keys} columns={columns} keyOf={({ id }) => id} />
      )}
      {created && (
        <Dialog title="Copy the secret" close={close}>
          <p>It is shown only this once.</p>
          <Field label="AWS_ACCESS_KEY_ID" class="mono" readOnly value={created.id} onFocus={select} />
          <Field
            label="AWS_SECRET_ACCESS_KEY"
            class="mono"
            readOnly
            value={created.secret}
            onFocus={select}
          />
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
