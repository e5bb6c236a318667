// Which shard owns which slots, and which node holds and leads which shard.
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Health, Shard } from "../../../../client/index";
import { isOpen } from "../../app/cluster";
import type { PageProps } from "../../app/cluster";
import { useSession } from "../../app/session";
import { HEALTH_TONES, bytes, compact, counted, stateOfHealth, stateOfShard, whole } from "../../model/index";
import {
  AskButton,
  Card,
  Empty,
  Filter,
  NodeLink,
  PageHead,
  Pending,
  Table,
  Trouble,
  TwoLines,
  byId,
  numbers,
  statusOf,
} from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { merge, split } from "./changes";
import { Nodes } from "./nodes";
import { Ring, colourOf } from "./ring";
import { ShardDetails, hasOwnName, lagText } from "./shard-details";

const PAGE = 10;
const NONE = <Empty title="No shard matches" />;

export function ShardsPage({ cluster: { layout, nodes, jobs }, section }: PageProps): JSX.Element {
  const { may } = useSession();
  const [pointed, point] = useState<string>();
  const [filter, setFilter] = useState("");
  const top = useRef<HTMLDivElement>(null);
  if (layout.value === undefined || nodes.value === undefined)
    return <Pending error={layout.error ?? nodes.error} />;
  const { shards } = layout.value;
  const moving = new Set(
    jobs.value?.filter(isOpen).flatMap((job) => [...job.source_shards, ...job.target_shards]),
  );
  const opened = shards.find(({ id }) => id === section);
  const rows = shards.filter(matcherOf(filter));
  // In a long list, trouble must not hide on a later page.
  if (shards.length > PAGE)
    rows.sort((a, b) => Number(a.health === "healthy") - Number(b.health === "healthy"));

  const columns: TableColumn<Shard>[] = [
    {
      title: "Shard",
      cell: (shard) => <ShardName shard={shard} colour={colourOf(shard, shards.length)} point={point} />,
    },
    { title: "State", cell: (shard) => statusOf(stateOfShard(shard, moving.has(shard.id))) },
    {
      title: "Leader",
      cell: ({ leader }) => (leader === null ? <span class="soft">none</span> : <NodeLink id={leader} />),
    },
    numbers("Size", (shard) => shard.bytes, bytes),
    numbers("Rows/s", ({ load }) => load, compact),
    {
      title: "Lag",
      kind: "number",
      order: lagOf,
      cell: (shard) => (shard.leader === null ? "–" : lagText(lagOf(shard))),
    },
  ];
  const actions = (shard: Shard): JSX.Element | false =>
    may.operate && (
      <>
        <AskButton verb="Split" of={`shard ${shard.id}`} ask={() => split(shard)} />
        {shards.length > 1 && (
          <AskButton verb="Merge" of={`shard ${shard.id}`} ask={() => merge(shard, shards)} />
        )}
      </>
    );
  const showShardsOf = (node: string): void => {
    setFilter(`node ${node}`);
    top.current!.querySelector("input")?.focus();
  };
  const tools = (shards.length > PAGE || filter !== "") && (
    <Filter label="Filter shards" placeholder="Number, name or “node 3”" value={filter} change={setFilter} />
  );
  return (
    <>
      <PageHead
        title="Shards and nodes"
        lead="Every key hashes to a slot, every slot belongs to a shard, and nodes hold the copies of shards."
      />
      <Trouble errors={[layout.error, nodes.error]} />
      <div class="ring-and-shards" ref={top}>
        <Card title="Ring">
          <Ring shards={shards} pointed={pointed} point={point} />
          <HealthCounts shards={shards} />
        </Card>
        <Card title="Shards" note={whole(shards.length)} tools={tools}>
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
      </div>
      <Nodes nodes={nodes.value} shards={shards} showShardsOf={showShardsOf} />
      {opened && <ShardDetails shard={opened} />}
    </>
  );
}

function HealthCounts({ shards }: { shards: readonly Shard[] }): JSX.Element {
  const byHealth = Map.groupBy(shards, ({ health }) => health);
  const present = (Object.keys(HEALTH_TONES) as Health[]).filter((health) => byHealth.has(health));
  const counts = present.map((health) => (
    <li>
      {statusOf(stateOfHealth(health))}
      {counted(byHealth.get(health)!.length, "shard")}
    </li>
  ));
  return <ul class="health-counts">{counts}</ul>;
}

interface ShardNameProps {
  readonly shard: Shard;
  readonly colour: string;
  readonly point: (id: string | undefined) => void;
}

function ShardName({ shard, colour, point }: ShardNameProps): JSX.Element {
  const { id, name, slot_count } = shard;
  const [enter, leave] = [() => point(id), () => point(undefined)];
  return (
    <a
      class="named shard-name"
      href={`#/shards/${id}`}
      onPointerEnter={enter}
      onPointerLeave={leave}
      onFocus={enter}
      onBlur={leave}
    >
      <span class={`hexagon leads ${colour}`} aria-hidden="true">
        {id.length <= 2 && id}
      </span>
      <TwoLines first={`Shard ${id}`} second={hasOwnName(shard) ? name : counted(slot_count, "slot")} />
    </a>
  );
}

function lagOf({ members }: Shard): number {
  return Math.max(0, ...members.map(({ lag_ms }) => lag_ms));
}

function matcherOf(filter: string): (shard: Shard) => boolean {
  const wanted = filter.trim().toLowerCase();
  const [, kind, id] = /^(node|shard)? *(\d+)$/.exec(wanted) ?? [];
  if (kind === "node") return ({ members }) => members.some(({ node }) => node === id);
  if (id !== undefined) return (shard) => shard.id === id;
  return ({ name, health }) => name.toLowerCase().includes(wanted) || health.startsWith(wanted);
}
