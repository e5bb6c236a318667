// The charts of the cluster, or of one node. The nodes remember the last hours, so the charts are full as soon as a page opens.
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { TrafficSample } from "../../../../client/index";
import { POLL_MS } from "../../app/cluster";
import { useLoaded } from "../../app/loading";
import type { Loaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { bytes, compact, duration, extended, pointsOf } from "../../model/index";
import type { TrafficPoint } from "../../model/index";
import { Chart, Trouble } from "../../parts/index";

const PERIODS = { "10 min": 600, "1 hour": 3600, "3 hours": 3 * 3600, "12 hours": 12 * 3600 };
const PERIOD_KEY = "basalt-period";
const OVERLAP_SECONDS = 10;
const MINUTES_POLL_MS = 15_000;
/** Under load, some request is always under way. */
const NOTABLE_WAIT_MS = 250;

/** `nodes` is the number of nodes that the charts should cover. */
export function TrafficCharts({ node, nodes }: { node?: string; nodes: number }): JSX.Element {
  const [seconds, setSeconds] = useState(
    () =>
      Object.values(PERIODS).find((each) => String(each) === localStorage.getItem(PERIOD_KEY)) ??
      PERIODS["10 min"],
  );
  const { value: points, error } = usePoints(seconds, node);
  const choose = (chosen: number): void => {
    localStorage.setItem(PERIOD_KEY, String(chosen));
    setSeconds(chosen);
  };
  const times = useMemo(() => (points ?? []).map(({ time }) => time), [points]);
  const of = (read: (sample: TrafficSample) => number | null): (number | null)[] =>
    (points ?? []).map(({ sample }) => (sample === undefined ? null : read(sample)));
  const latest = points?.at(-1)?.sample;
  const waits = of(({ longest_wait_ms: ms }) => (ms >= NOTABLE_WAIT_MS ? ms : null));
  const isSilent = latest?.latency_p50_ms === null;
  return (
    <>
      <div class="periods">
        <span class="soft">
          {latest && latest.nodes < nodes && `The latest figures cover ${latest.nodes} of ${nodes} nodes.`}
          {points?.length === 0 && "Nothing is recorded for this period yet."}
        </span>
        <div role="group" aria-label="Period of the charts">
          {Object.entries(PERIODS).map(([title, each]) => (
            <button class="button small" aria-pressed={each === seconds} onClick={() => choose(each)}>
              {title}
            </button>
          ))}
        </div>
      </div>
      <Trouble errors={[error]} />
      <div class="charts">
        <Chart
          title="Requests"
          times={times}
          format={compact}
          leastTop={10}
          series={[
            { name: "per second", tone: "good", values: of((each) => each.requests_per_second) },
            {
              name: "errors",
              tone: "bad",
              values: of((each) => each.errors_per_second || null),
              isRare: true,
            },
          ]}
        />
        <Chart
          title="Latency"
          times={times}
          format={duration}
          leastTop={1}
          note={isSilent ? "no request has ended" : undefined}
          series={[
            { name: "median", tone: "good", values: of((each) => each.latency_p50_ms) },
            { name: "p99", tone: "busy", values: of((each) => each.latency_p99_ms) },
            { name: "still waiting", tone: "bad", values: waits, isRare: true },
          ]}
        />
        <Chart
          title="Disk"
          times={times}
          format={bytes}
          leastTop={2 ** 20}
          isBytes
          note={latest && `${bytes(latest.disk_bytes - latest.disk_used_bytes)} free`}
          series={[
            {
              name: node ? "of data" : "of data, in all copies",
              tone: "good",
              values: of((each) => each.data_bytes),
            },
          ]}
        />
      </div>
      {node !== undefined && (
        <div class="charts">
          <Chart
            title="Processor"
            times={times}
            format={(value) => `${Math.round(value)}%`}
            leastTop={100}
            series={[{ name: "of the main thread", tone: "good", values: of((each) => each.busy_percent) }]}
          />
          <Chart
            title="Memory"
            times={times}
            format={bytes}
            leastTop={2 ** 20}
            isBytes
            series={[{ name: "resident", tone: "good", values: of((each) => each.memory_bytes) }]}
          />
        </div>
      )}
    </>
  );
}

/** Samples by the second are many, so only the new ones are loaded. */
function usePoints(seconds: number, node: string | undefined): Loaded<TrafficPoint[]> {
  const { manager } = useSession();
  const last = useMemo(() => ({ samples: [] as readonly TrafficSample[], atMs: 0 }), [seconds, node]);
  const isBySecond = seconds === PERIODS["10 min"];
  return useLoaded(
    async (options) => {
      const atMs = Date.now();
      const missing = Math.ceil(Math.abs(atMs - last.atMs) / 1000) + OVERLAP_SECONDS;
      const fresh = await manager.traffic(isBySecond ? Math.min(seconds, missing) : seconds, {
        ...options,
        node,
      });
      const traffic = extended(last.samples, fresh, seconds);
      Object.assign(last, { samples: traffic.samples, atMs });
      return pointsOf(traffic);
    },
    { subject: last, everyMs: isBySecond ? POLL_MS : MINUTES_POLL_MS },
  );
}
