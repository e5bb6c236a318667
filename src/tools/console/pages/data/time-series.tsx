// A time series: its settings, a chart of a range, and the newest samples of that range.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { duration, fieldsOf, moment, shown, whole } from "../../model/index";
import type { ChosenKey, KeyCommand } from "../../model/index";
import { Chart, Facts, Pending, Table, Trouble, values } from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { commandsOn } from "./key-commands";

type Row = readonly [timeMs: number, ...values: unknown[]];

const HOUR_MS = 3_600_000;
const SPANS = {
  "All samples": Infinity,
  "An hour": HOUR_MS,
  "A day": 24 * HOUR_MS,
  "A week": 168 * HOUR_MS,
  "30 days": 720 * HOUR_MS,
  "A year": 8760 * HOUR_MS,
};
/** The server aggregates a range into this many buckets, whatever the number of its samples. */
const POINTS = 300;
const LISTED = 100;
const DIGITS = new Intl.NumberFormat("en", { maximumSignificantDigits: 6 });
const COLUMNS: readonly TableColumn<Row>[] = [
  { title: "Time", cell: ([timeMs]) => moment(timeMs) },
  values("Timestamp", ([timeMs]) => timeMs, 20),
  values("Value", ([, value]) => value, 30),
];

/** The range ends `stepsBack` spans before the newest sample. */
async function readRange(run: KeyCommand, spanMs: number, stepsBack: number) {
  const facts = fieldsOf(await run("TS.INFO"));
  const [firstMs, lastMs] = [Number(facts.get("firstTimestamp")), Number(facts.get("lastTimestamp"))];
  const toMs = Math.max(firstMs, stepsBack === 0 ? lastMs : lastMs - stepsBack * spanMs);
  const fromMs = Math.max(firstMs, toMs - spanMs);
  const bucketMs = Math.ceil((toMs - fromMs + 1) / POINTS);
  const [buckets, [all], newest] = (await Promise.all([
    run("TS.RANGE $1 $2 $3 ALIGN $2 AGGREGATION avg,min,max $4", fromMs, toMs, bucketMs),
    run("TS.RANGE $1 $2 $3 ALIGN $2 AGGREGATION avg,min,max,countall $4", fromMs, toMs, toMs - fromMs + 1),
    run("TS.REVRANGE $1 $2 $3 COUNT $4", fromMs, toMs, LISTED),
  ])) as [Row[], Row[], Row[]];
  const figure = (row: Row | undefined, at: number): number | null =>
    Number.isFinite(Number(row?.[at])) ? Number(row![at]) : null;
  const column = (at: number) => ({
    values: buckets.map((row) => figure(row, at)),
    overall: figure(all, at),
  });
  const series = [
    { name: "average", tone: "good", ...column(1) },
    { name: "lowest", tone: "quiet", ...column(2) },
    { name: "highest", tone: "busy", ...column(3) },
  ] as const;
  return {
    facts,
    newest,
    count: figure(all, 4) ?? 0,
    series,
    bucketMs,
    times: buckets.map(([timeMs]) => timeMs / 1000),
    hasEarlier: fromMs > firstMs,
  };
}

export function TimeSeries({ chosen }: { chosen: ChosenKey }): JSX.Element {
  const { client, changes } = useSession();
  const [[spanMs, stepsBack], setRange] = useState([Infinity, 0]);
  const { value, error } = useLoaded(
    ({ signal }) => readRange(commandsOn(client, chosen, signal), spanMs, stepsBack),
    {
      version: `${changes} ${spanMs} ${stepsBack}`,
    },
  );
  if (value === undefined) return <Pending error={error} />;
  const { facts, newest, count, series, bucketMs, times, hasEarlier } = value;
  const listOf = (name: string, textOf: (row: unknown[]) => string): string | undefined =>
    (facts.get(name) as unknown[][]).map(textOf).join(", ") || undefined;
  const step = (title: string, by: number, isPossible: boolean): JSX.Element => (
    <button
      type="button"
      class="button small"
      aria-disabled={!isPossible}
      onClick={() => isPossible && setRange([spanMs, stepsBack + by])}
    >
      {title}
    </button>
  );
  return (
    <>
      <Trouble errors={[error]} />
      <div class="card-body key-facts">
        <Facts
          facts={{
            Samples: whole(Number(facts.get("totalSamples"))),
            Retention:
              facts.get("retentionTime") === 0 ? "For ever" : duration(Number(facts.get("retentionTime"))),
            Labels: listOf("labels", ([name, text]) => `${shown(name, 100)}=${shown(text, 100)}`),
            Rules: listOf(
              "rules",
              ([key, ms, name]) => `${shown(name)} of ${duration(Number(ms))} to ${shown(key, 100)}`,
            ),
            Source: facts.get("sourceKey") === null ? undefined : shown(facts.get("sourceKey"), 200),
          }}
        />
        <div class="row">
          <select aria-label="Range" onChange={(event) => setRange([Number(event.currentTarget.value), 0])}>
            {Object.entries(SPANS).map(([title, ms]) => (
              <option value={ms}>{title}</option>
            ))}
          </select>
          {step("Earlier", 1, hasEarlier)}
          {step("Later", -1, stepsBack > 0)}
        </div>
      </div>
      {times.length > 0 && (
        <div class="card-body">
          <Chart
            title="Values"
            note={`${duration(bucketMs)} for each point`}
            times={times}
            series={series}
            format={(sample) => DIGITS.format(sample)}
          />
        </div>
      )}
      {newest.length < count && (
        <p class="card-body soft">
          These are the newest {whole(newest.length)} of the {whole(count)} samples in this range.
        </p>
      )}
      <Table
        rows={newest}
        columns={COLUMNS}
        pageSize={10}
        empty={<p class="loading">This range has no samples.</p>}
      />
    </>
  );
}
