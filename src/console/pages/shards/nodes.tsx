// The nodes, each with a hexagon for every shard that it holds.
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { ClusterNode, Shard } from "../../../client/index";
import { useSession } from "../../app/session";
import { bytes, compact, percent, whole, nodeName } from "../../model/format";
import { hueOf, stateOfNode } from "../../model/tones";
import { AskButton } from "../../parts/ask-button";
import { Filter } from "../../parts/filter";
import { Card, Empty, Meter, Status } from "../../parts/marks";
import { Table } from "../../parts/table";
import type { TableColumn } from "../../parts/table";
import { switchDrain } from "./changes";
import { lagText } from "./shard-details";

const MOST_HEXAGONS = 8;
const PAGE = 10;
/** The balancer fills no disk beyond this. */
const FULL_ENOUGH = 0.8;

interface NodesProps {
  readonly nodes: readonly ClusterNode[];
  readonly shards: readonly Shard[];
  readonly showShardsOf: (node: string) => void;
}

export function Nodes({ nodes, shards, showShardsOf }: NodesProps): JSX.Element {
  const { may } = useSession();
  const [filter, setFilter] = useState("");
  const held = useMemo(() => shardsByNode(shards), [shards]);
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
        <div class="two-lines">
          <strong>Node {nodeName(id)}</strong>
          <span>{[zone, endpoint].filter(Boolean).join(" · ")}</span>
        </div>
      ),
    },
    { title: "State", cell: (node) => <Status tone={stateOfNode(node)[0]}>{stateOfNode(node)[1]}</Status> },
    {
      title: "Shards",
      order: ({ replicas }) => replicas,
      cell: ({ id }) => <Holdings node={id} shards={held.get(id) ?? []} showAll={() => showShardsOf(id)} />,
    },
    { title: "Disk", order: usedOf, cell: ifUp((node) => <Disk node={node} />) },
    {
      kind: "number",
      title: "Data",
      order: (node) => node.data_bytes,
      cell: (node) => bytes(node.data_bytes),
    },
    { title: "Rows/s", kind: "number", order: ({ load }) => load, cell: ifUp(({ load }) => compact(load)) },
    { title: "Lag", kind: "number", order: (node) => node.lag_ms, cell: (node) => lagText(node.lag_ms) },
    {
      title: "Actions",
      kind: "actions",
      cell: (node) => {
        const verb = node.drain === "none" ? "Drain" : "Undrain";
        return (
          may.operate &&
          nodes.length > 1 && (
            <AskButton verb={verb} of={`node ${node.id}`} ask={(manager) => switchDrain(manager, node)} />
          )
        );
      },
    },
  ];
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
      {rows.length === 0 ? (
        <Empty title="No node matches" />
      ) : (
        <Table key={filter} rows={rows} columns={columns} keyOf={({ id }) => id} pageSize={PAGE} />
      )}
    </Card>
  );
}

function usedOf({ disk_bytes, free_bytes }: ClusterNode): number {
  return disk_bytes === 0 ? 0 : 1 - free_bytes / disk_bytes;
}

function Disk({ node }: { node: ClusterNode }): JSX.Element {
  const used = usedOf(node);
  return (
    <span class="named" title={`${bytes(node.free_bytes)} of ${bytes(node.disk_bytes)} free`}>
      <Meter share={used} label="Disk used" tone={node.disk_short || used > FULL_ENOUGH ? "warn" : "quiet"} />
      {percent(used)}
    </span>
  );
}

function Holdings({
  node,
  shards,
  showAll,
}: {
  node: string;
  shards: readonly Shard[];
  showAll: () => void;
}): JSX.Element {
  const led = shards.filter(({ leader }) => leader === node).length;
  if (shards.length > MOST_HEXAGONS)
    return (
      <button class="link" onClick={showAll}>
        {whole(shards.length)} <span class="soft">· leads {whole(led)}</span>
      </button>
    );
  return (
    <span class="holdings">
      {shards.map(({ id, leader }) => (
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

function shardsByNode(shards: readonly Shard[]): Map<string, Shard[]> {
  const byNode = new Map<string, Shard[]>();
  for (const shard of shards) {
    for (const { node } of shard.members) {
      if (!byNode.has(node)) byNode.set(node, []);
      byNode.get(node)!.push(shard);
    }
  }
  return byNode;
}
