// The nodes, each with a hexagon for every shard that it holds.
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { ClusterNode, Shard } from "../../../../client/index";
import { useSession } from "../../app/session";
import { bytes, compact, hueOf, joined, percent, stateOfNode, whole } from "../../model/index";
import {
  AskButton,
  Card,
  Empty,
  Filter,
  Meter,
  NodeLink,
  Table,
  TwoLines,
  byId,
  numbers,
  statusOf,
} from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { switchDrain } from "./changes";
import { lagText } from "./shard-details";

const MOST_HEXAGONS = 8;
const PAGE = 10;
/** The balancer fills no disk beyond this. */
const FULL_ENOUGH = 0.8;
const NONE = <Empty title="No node matches" />;

interface NodesProps {
  readonly nodes: readonly ClusterNode[];
  readonly shards: readonly Shard[];
  readonly showShardsOf: (node: string) => void;
}

export function Nodes({ nodes, shards, showShardsOf }: NodesProps): JSX.Element {
  const { may } = useSession();
  const [filter, setFilter] = useState("");
  const held = useMemo(() => {
    const copies: Held = shards.flatMap((shard) => shard.members.map(({ node }) => ({ node, shard })));
    return Map.groupBy(copies, ({ node }) => node);
  }, [shards]);
  const wanted = filter.trim().toLowerCase();
  const rows = nodes.filter(
    (node) => node.id === wanted || `${node.zone} ${stateOfNode(node)[1]}`.toLowerCase().includes(wanted),
  );
  if (nodes.length > PAGE) rows.sort((a, b) => Number(a.state === "up") - Number(b.state === "up"));
  const ifUp = (cell: (node: ClusterNode) => JSX.Element | string) => (node: ClusterNode) =>
    node.state === "up" ? cell(node) : <span class="soft">–</span>;
  const columns: TableColumn<ClusterNode>[] = [
    {
      title: "Node",
      cell: ({ id, zone, endpoint }) => (
        <TwoLines first={<NodeLink id={id} />} second={joined(zone, endpoint)} />
      ),
    },
    { title: "State", cell: (node) => statusOf(stateOfNode(node)) },
    {
      title: "Shards",
      order: ({ replicas }) => replicas,
      cell: ({ id }) => <Holdings held={held.get(id) ?? []} showAll={() => showShardsOf(id)} />,
    },
    { title: "Disk", order: usedOf, cell: ifUp((node) => <Disk node={node} />) },
    numbers("Data", (node) => node.data_bytes, bytes),
    { title: "Rows/s", kind: "number", order: ({ load }) => load, cell: ifUp(({ load }) => compact(load)) },
    { ...numbers("Lag", (node) => node.lag_ms, lagText), cell: ifUp((node) => lagText(node.lag_ms)) },
  ];
  const actions = (node: ClusterNode): JSX.Element | false => {
    const verb = node.drain === "none" ? "Drain" : "Undrain";
    return (
      may.operate &&
      nodes.length > 1 && <AskButton verb={verb} of={`node ${node.id}`} ask={() => switchDrain(node)} />
    );
  };
  const hasHexagons = [...held.values()].some(({ length }) => length <= MOST_HEXAGONS);
  const tools = (
    <>
      {hasHexagons && (
        <span class="legend">
          <span class="hexagon leads hue-7" /> leads <span class="hexagon hue-7" /> holds a copy
        </span>
      )}
      {nodes.length > PAGE && (
        <Filter label="Filter nodes" placeholder="Number, zone or state" value={filter} change={setFilter} />
      )}
    </>
  );
  return (
    <Card title="Nodes" note={whole(nodes.length)} tools={tools}>
      <Table
        keyOf={byId}
        key={filter}
        rows={rows}
        columns={columns}
        actions={actions}
        empty={NONE}
        pageSize={PAGE}
      />
    </Card>
  );
}

function usedOf({ disk_bytes, free_bytes }: ClusterNode): number {
  return disk_bytes === 0 ? 0 : 1 - free_bytes / disk_bytes;
}

export function Disk({ node }: { node: ClusterNode }): JSX.Element {
  const used = usedOf(node);
  return (
    <span class="named" title={`${bytes(node.free_bytes)} of ${bytes(node.disk_bytes)} free`}>
      <Meter share={used} label="Disk used" tone={node.disk_short || used > FULL_ENOUGH ? "warn" : "quiet"} />
      {percent(used)}
    </span>
  );
}

type Held = readonly { readonly node: string; readonly shard: Shard }[];

function Holdings({ held, showAll }: { held: Held; showAll: () => void }): JSX.Element {
  const led = held.filter(({ node, shard }) => shard.leader === node).length;
  if (held.length > MOST_HEXAGONS)
    return (
      <button class="link" onClick={showAll}>
        {whole(held.length)} <span class="soft">· leads {whole(led)}</span>
      </button>
    );
  return (
    <span class="holdings">
      {held.map(({ node, shard: { id, leader } }) => (
        <a
          key={id}
          class={`hexagon ${hueOf(id)} ${leader === node ? "leads" : ""}`}
          href={`#/shards/${id}`}
          tabindex={-1}
          title={`${leader === node ? "Leads" : "Holds a copy of"} shard ${id}`}
        >
          {id}
        </a>
      ))}
    </span>
  );
}
