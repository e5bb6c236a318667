// Health in one sentence, the traffic, and recent events.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { ClusterEvent, ClusterNode, Shard } from "../../../../client/index";
import { usePolled } from "../../app/cluster";
import type { Layout, PageProps } from "../../app/cluster";
import { HEALTH_TONES, bytes, capitalized, compact, stateOfHealth, whole } from "../../model/index";
import {
  Ago,
  Card,
  Causeway,
  Empty,
  EventRow,
  Facts,
  Pending,
  Trouble,
  statusOf,
  withCode,
} from "../../parts/index";
import type { Column } from "../../parts/index";
import { StandbyLine } from "./standby-line";
import { TrafficCharts } from "./traffic-charts";

const MOST_COLUMNS = 60;
const MOST_LABELS = 24;
const MOST_EVENTS = 8;
const WORST_FIRST = ["unhealthy", "degraded", "healthy"];

export function OverviewPage({ cluster: { layout, nodes } }: PageProps): JSX.Element {
  const events = usePolled((manager, options) => manager.events(options));
  if (layout.value === undefined || nodes.value === undefined)
    return <Pending error={layout.error ?? nodes.error} />;
  return (
    <>
      <Trouble errors={[layout.error, nodes.error, events.error]} />
      <Summary {...layout.value} nodes={nodes.value} />
      <TrafficCharts nodes={nodes.value.length} />
      <Card title="Recent events">{events.value && <Events events={events.value} />}</Card>
    </>
  );
}

function Summary({ health, shards, nodes }: Layout & { nodes: readonly ClusterNode[] }): JSX.Element {
  const sum = (field: "keys" | "bytes"): number => shards.reduce((total, shard) => total + shard[field], 0);
  const up = nodes.filter(({ state }) => state === "up").length;
  const causeway = useMemo(() => {
    const columns = columnsOf(shards);
    return (
      <Causeway
        columns={columns}
        stones={38 + Math.ceil(columns.length / 2)}
        tallest={70 + columns.length / 2}
        label="The shards as columns"
      />
    );
  }, [shards]);
  return (
    <section class="card summary" aria-label="Health">
      <div>
        {statusOf(stateOfHealth(health.status))}
        <h1 aria-live="polite">{withoutBreaksAtNumbers(health.summary)}</h1>
        <StandbyLine />
        {health.problems?.map(({ text, next_step }) => (
          <p key={text} class="next-step">
            <strong>{text}</strong> {withCode(next_step)}
          </p>
        ))}
        <Facts
          facts={{
            "Nodes up": `${up} of ${nodes.length}`,
            Shards: whole(shards.length),
            "Keys, about": compact(sum("keys")),
            Data: bytes(sum("bytes")),
          }}
        />
      </div>
      <figure>
        {causeway}
        <figcaption>
          {shards.length > MOST_COLUMNS
            ? `Each column stands for ${shardsPerColumn(shards)} shards.`
            : "Each column is a shard."}{" "}
          A taller one has more keys.
        </figcaption>
      </figure>
    </section>
  );
}

function shardsPerColumn({ length }: readonly Shard[]): number {
  return Math.max(1, Math.ceil(length / MOST_COLUMNS));
}

/** In a large cluster, similar shards share a column. So the colours keep their proportions, and no trouble is left out. */
function columnsOf(shards: readonly Shard[]): Column[] {
  // An empty cluster shows how its keys will be spread.
  const measure = shards.some(({ keys }) => keys > 0) ? "keys" : "slot_count";
  const most = Math.max(1, ...shards.map((shard) => shard[measure]));
  const rank = ({ health }: Shard): number => WORST_FIRST.indexOf(health);
  const step = shardsPerColumn(shards);
  const sorted =
    step === 1 ? shards : shards.toSorted((a, b) => rank(a) - rank(b) || b[measure] - a[measure]);
  return sorted
    .filter((_, at) => at % step === 0)
    .map((shard) => ({
      height: shard[measure] / most,
      tone: HEALTH_TONES[shard.health],
      title: `Shard ${shard.id}: ${shard.health}, ${compact(shard.keys)} keys, ${bytes(shard.bytes)}`,
      href: `#/shards/${shard.id}`,
      ...(shards.length <= MOST_LABELS && { label: shard.id }),
    }));
}

function Events({ events }: { events: readonly ClusterEvent[] }): JSX.Element {
  if (events.length === 0)
    return <Empty title="All quiet" text="Failovers, jobs and the balancer's steps will appear here." />;
  return (
    <ol class="events">
      {events.slice(0, MOST_EVENTS).map(({ time, kind, level, text }) => (
        <EventRow tone={level === "warning" ? "warn" : "quiet"} tag={capitalized(kind)} text={text}>
          <Ago time={time} />
        </EventRow>
      ))}
    </ol>
  );
}

function withoutBreaksAtNumbers(sentence: string): string {
  return sentence.replace(/(?<=\d) (?=node|shard)/g, "\u00a0");
}
