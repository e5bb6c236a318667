// The charts. The node remembers the last minutes, so they are full as soon as the page opens.
import type { JSX } from "preact";
import { useMemo, useRef } from "preact/hooks";
import type { TrafficSample } from "../../../client/index";
import { POLL_MS } from "../../app/cluster";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { bytes, compact, duration } from "../../model/index";
import { Chart, Trouble } from "../../parts/index";

const WINDOW_SECONDS = 600;
/** The latest samples are loaded again, because the reports of other nodes may have been missing. */
const OVERLAP_SECONDS = 10;
/** More would only make the lines ragged. */
const MOST_POINTS = 120;

export function Traffic(): JSX.Element {
  const { client } = useSession();
  const last = useRef({ samples: [] as readonly TrafficSample[], atMs: 0 });
  const { value: samples, error } = useLoaded(
    async (options) => {
      const atMs = Date.now();
      const seconds = Math.min(
        WINDOW_SECONDS,
        Math.ceil(Math.abs(atMs - last.current.atMs) / 1000) + OVERLAP_SECONDS,
      );
      const { samples: fresh } = await client.manager.traffic(seconds, options);
      last.current = { samples: appended(last.current.samples, fresh), atMs };
      return thinned(last.current.samples);
    },
    { everyMs: POLL_MS },
  );
  const times = useMemo(() => (samples ?? []).map(secondsOf), [samples]);
  const of = (field: Exclude<keyof TrafficSample, "time">): number[] =>
    (samples ?? []).map((sample) => sample[field]);
  const latest = samples?.at(-1);
  return (
    <>
      <Trouble errors={[error]} />
      <div class="charts">
        <Chart
          title="Requests"
          times={times}
          format={compact}
          leastTop={10}
          series={[{ name: "per second", tone: "good", values: of("requests_per_second") }]}
        />
        <Chart
          title="Latency"
          times={times}
          format={duration}
          leastTop={1}
          series={[
            { name: "median", tone: "good", values: of("latency_p50_ms") },
            { name: "p99", tone: "busy", values: of("latency_p99_ms") },
          ]}
        />
        <Chart
          title="Disk"
          times={times}
          format={bytes}
          leastTop={2 ** 20}
          isBytes
          note={latest && `${bytes(latest.disk_bytes - latest.disk_used_bytes)} free`}
          series={[{ name: "of data, in all copies", tone: "good", values: of("data_bytes") }]}
        />
      </div>
    </>
  );
}

function secondsOf({ time }: TrafficSample): number {
  return Date.parse(time) / 1000;
}

function appended(old: readonly TrafficSample[], fresh: readonly TrafficSample[]): readonly TrafficSample[] {
  if (fresh.length === 0) return old;
  const [from, to] = [secondsOf(fresh.at(-1)!) - WINDOW_SECONDS, secondsOf(fresh[0]!)];
  return [...old.filter((each) => secondsOf(each) >= from && secondsOf(each) < to), ...fresh];
}

/** Joins the samples of a few seconds. The groups are fixed in time, so the line does not flicker. A spike of p99 stays visible. */
function thinned(samples: readonly TrafficSample[]): readonly TrafficSample[] {
  const seconds = Math.max(1, Math.round(samples.length / MOST_POINTS));
  const groups = Map.groupBy(samples, (sample) => Math.floor(secondsOf(sample) / seconds));
  return [...groups.values()].map((group) => {
    const mean = (field: "requests_per_second" | "latency_p50_ms"): number =>
      group.reduce((sum, each) => sum + each[field], 0) / group.length;
    return {
      ...group.at(-1)!,
      requests_per_second: mean("requests_per_second"),
      latency_p50_ms: mean("latency_p50_ms"),
      latency_p99_ms: Math.max(...group.map((each) => each.latency_p99_ms)),
    };
  });
}
