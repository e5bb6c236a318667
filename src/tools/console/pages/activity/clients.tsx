// The Redis clients of all nodes, or of one.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ClientSource, ConnectedClient } from "../../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import { useSession } from "../../app/session";
import type { Question } from "../../app/session";
import { bytes, duration, joined, shown, whole } from "../../model/index";
import type { Tone } from "../../model/index";
import {
  AskButton,
  Card,
  Empty,
  Filter,
  NodeLink,
  Table,
  TwoLines,
  numbers,
  statusOf,
} from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { SilentNodes } from "./silent-nodes";

const STATES: Readonly<Record<ConnectedClient["state"], [Tone, string]>> = {
  idle: ["quiet", "Idle"],
  running: ["busy", "Running"],
  blocked: ["quiet", "Blocked"],
  subscribed: ["good", "Subscribed"],
  monitoring: ["warn", "Monitoring"],
  transaction: ["busy", "In a transaction"],
};
const COLUMNS: readonly TableColumn<ConnectedClient>[] = [
  {
    title: "Client",
    cell: ({ address, name, library }) => (
      <TwoLines first={address} second={shown(joined(name, library), 200)} />
    ),
  },
  { title: "User", cell: ({ user }) => shown(user, 40) },
  { title: "Node", cell: ({ node }) => <NodeLink id={node} /> },
  { title: "State", cell: ({ state }) => statusOf(STATES[state]) },
  { title: "Last command", cell: (each) => <code>{each.last_command.replace("|", " ").toUpperCase()}</code> },
  numbers("Idle for", (each) => each.idle_ms, duration),
  numbers("Age", (each) => each.age_ms, duration),
  numbers("Buffered", (each) => each.buffered_bytes, bytes),
];
const SOURCES: readonly TableColumn<ClientSource>[] = [
  { title: "Host", cell: ({ host }) => <strong>{host}</strong> },
  { title: "User", cell: ({ user }) => shown(user, 40) },
  numbers("Connections", ({ clients }) => clients, whole),
];

export function ClientsCard({ node }: { node?: string }): JSX.Element {
  const { may } = useSession();
  const [filter, setFilter] = useState("");
  const loaded = usePolled(
    (manager, options) => manager.listClients(node ? { node } : {}, options),
    2 * POLL_MS,
  );
  const { value } = loaded;
  if (value === undefined) return <Card title="Clients" loaded={loaded} />;
  const { total, clients, sources } = value;
  const counted = sources.reduce((sum, source) => sum + source.clients, 0);
  const wanted = filter.trim().toLowerCase();
  const rows = clients.filter(({ address, name, user }) =>
    `${address} ${name} ${user}`.toLowerCase().includes(wanted),
  );
  const actions = (client: ConnectedClient): JSX.Element | false =>
    may.administer && <AskButton verb="Disconnect" of={client.address} ask={() => disconnect(client)} />;
  const tools = total > 0 && (
    <Filter label="Filter clients" placeholder="Address, name or user" value={filter} change={setFilter} />
  );
  const empty = <Empty title={total === 0 ? "No Redis client is connected" : "No client matches"} />;
  return (
    <>
      <Card title="Clients" note={whole(total)} tools={tools} loaded={loaded}>
        <SilentNodes of={value} />
        {clients.length < total && (
          <p class="card-body soft">
            These are the {whole(clients.length)} with the most buffered bytes and the latest commands.
          </p>
        )}
        <Table
          key={filter}
          rows={rows}
          columns={COLUMNS}
          keyOf={({ node, id }) => `${node} ${id}`}
          actions={actions}
          empty={empty}
          pageSize={10}
        />
      </Card>
      {node === undefined && total > 0 && (
        <Card
          title="Connections by host"
          note={counted < total ? `the ${whole(sources.length)} with the most` : undefined}
        >
          <Table rows={sources} columns={SOURCES} pageSize={10} />
        </Card>
      )}
    </>
  );
}

function disconnect({ id, node, address }: ConnectedClient): Question {
  return {
    title: `Disconnect ${address}?`,
    text: "It gets no replies to its open commands, and most clients connect again at once. To keep it out, disable its user.",
    verb: "Disconnect",
    isDangerous: true,
    act: (manager) => manager.closeClient(node, { id, address }).then(() => `${address} is disconnected.`),
  };
}
