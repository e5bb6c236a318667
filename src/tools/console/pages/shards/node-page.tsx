// One node: its state, its traffic, its copies of shards, and what its clients do.
import type { JSX } from "preact";
import type { Shard, ShardMember } from "../../../../client/index";
import type { PageProps } from "../../app/cluster";
import { useSession } from "../../app/session";
import {
  bytes,
  compact,
  counted,
  duration,
  nodeName,
  stateOfHealth,
  stateOfNode,
  whole,
} from "../../model/index";
import {
  AskButton,
  Card,
  Empty,
  Facts,
  PageHead,
  Pending,
  Table,
  Trouble,
  byId,
  numbers,
  statusOf,
} from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { ClientsCard } from "../activity/clients";
import { SlowCommandsCard } from "../activity/slow-commands";
import { TrafficCharts } from "../overview/traffic-charts";
import { switchDrain } from "./changes";
import { Disk } from "./nodes";
import { lagOfCopy } from "./shard-details";

export function NodePage({ cluster: { layout, nodes }, section: id }: PageProps): JSX.Element {
  const { may } = useSession();
  if (layout.value === undefined || nodes.value === undefined)
    return <Pending error={layout.error ?? nodes.error} />;
  const node = nodes.value.find((each) => each.id === id);
  if (node === undefined)
    return <Empty title="The cluster has no such node" text="It may have been removed." />;
  const isUp = node.state === "up";
  const verb = node.drain === "none" ? "Drain" : "Undrain";
  const tools = may.operate && nodes.value.length > 1 && (
    <AskButton verb={verb} of={`node ${node.id}`} ask={() => switchDrain(node)} />
  );
  return (
    <>
      <PageHead
        title={`Node ${nodeName(node.id)}`}
        lead={`It holds ${counted(node.replicas, "shard")}, and leads ${whole(node.leaders)}.`}
      />
      <Trouble errors={[layout.error, nodes.error]} />
      <Card title="State" tools={tools}>
        <div class="card-body">
          <Facts
            facts={{
              State: statusOf(stateOfNode(node)),
              [isUp ? "Up for" : "Silent for"]: duration(isUp ? node.uptime_seconds * 1000 : node.silent_ms),
              Zone: node.zone || undefined,
              "Address for clients": node.endpoint,
              "Address for nodes": node.address || undefined,
              Disk: isUp ? <Disk node={node} /> : undefined,
              Free: isUp ? `${bytes(node.free_bytes)} of ${bytes(node.disk_bytes)}` : undefined,
            }}
          />
        </div>
      </Card>
      <TrafficCharts node={node.id} nodes={1} />
      <Copies node={node.id} shards={layout.value.shards} />
      {may.operate && isUp && <SlowCommandsCard node={node.id} />}
      {may.operate && isUp && <ClientsCard node={node.id} />}
    </>
  );
}

function Copies({ node, shards }: { node: string; shards: readonly Shard[] }): JSX.Element {
  const copyOf = ({ members }: Shard): ShardMember | undefined => members.find((each) => each.node === node);
  const held = shards
    .filter(copyOf)
    .sort((a, b) => Number(a.health === "healthy") - Number(b.health === "healthy"));
  const columns: TableColumn<Shard>[] = [
    { title: "Shard", cell: ({ id }) => <a href={`#/shards/${id}`}>Shard {id}</a> },
    { title: "Health", cell: ({ health }) => statusOf(stateOfHealth(health)) },
    {
      title: "Role",
      cell: (shard) => (shard.leader === node ? "Leader" : copyOf(shard)!.voter ? "Follower" : "Learner"),
    },
    numbers("Size", (shard) => shard.bytes, bytes),
    numbers("Rows/s", ({ load }) => load, compact),
    { title: "Lag", kind: "number", cell: (shard) => lagOfCopy(copyOf(shard)!) },
  ];
  const empty = <Empty title="This node holds no shard" />;
  return (
    <Card title="Copies" note={whole(held.length)}>
      <Table rows={held} columns={columns} keyOf={byId} empty={empty} pageSize={10} />
    </Card>
  );
}
