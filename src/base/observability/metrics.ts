// The metrics of a process, exported in Prometheus's format.
//
// Counting and recording only change a number or a typed array. prom-client reads them when Prometheus scrapes. Names
// follow Prometheus: counters end in `_total`, and units are part of the name (`_seconds`, `_bytes`).
import type * as PromClient from "prom-client";
import { LatencyHistogram } from "../primitives/index";
import type { Scheduler } from "../primitives/index";
import { EventLoopDelay } from "./event-loop-delay";
import { samplesOf } from "./histogram-export";
import type { HistogramUnit, Labels, Sample } from "./histogram-export";

/**
 * Default metrics that list all open handles. With 10,000 connections, they would block the event loop for
 * milliseconds per scrape.
 */
const COSTLY_DEFAULTS = [
  "process_open_fds",
  "nodejs_active_handles",
  "nodejs_active_handles_total",
  "nodejs_active_requests",
  "nodejs_active_requests_total",
  "nodejs_active_resources",
  "nodejs_active_resources_total",
];

/** prom-client's sampler of the event loop's delay cannot be turned off. `EventLoopDelay` replaces it. */
const UNUSED_SAMPLE_MS = 3_600_000;

/** The series of a family that exist at a scrape. */
export type Series<T = number | boolean> = Iterable<readonly [labels: Labels, value: T]>;

/** Metrics by their names. `read` is called at each scrape. true counts as 1. */
export type MetricTable = Readonly<
  Record<string, readonly [help: string, read: () => number | boolean | Series]>
>;

/** One series for each entry, whose key is the value of the label. */
export function byLabel(label: string, values: Readonly<Record<string, number>>): Series {
  return Object.entries(values).map(([key, value]) => [{ [label]: key }, value]);
}

/** How often each of the `known` values of a label occurs in `found`. No series if that is not known. */
export function countsBy<Value extends string>(
  label: string,
  known: readonly Value[],
  found: readonly Value[] | undefined,
): Series {
  return found === undefined
    ? []
    : known.map((value) => [{ [label]: value }, found.filter((each) => each === value).length]);
}

export class Metrics {
  // oxlint-disable-next-line typescript/no-require-imports -- Loading it slows every start, and commands and many nodes have no metrics.
  private readonly library = require("prom-client") as typeof PromClient;
  private readonly registry = new this.library.Registry();
  private scrapes = 0;

  /**
   * Adds prom-client's metrics of the process and its event loop (`process_…`, `nodejs_…`). Call it once per process.
   */
  addProcessMetrics(polls?: Scheduler["polls"]): void {
    this.library.collectDefaultMetrics({
      register: this.registry,
      eventLoopMonitoringPrecision: UNUSED_SAMPLE_MS,
    });
    for (const name of COSTLY_DEFAULTS) this.registry.removeSingleMetric(name);
    for (const { name } of this.registry.getMetricsAsArray())
      if (/^nodejs_eventloop_lag_.+_seconds$/.test(name)) this.registry.removeSingleMetric(name);
    const delay = new EventLoopDelay();
    delay.resume();
    this.figures("nodejs_eventloop_lag_", "Delay of the event loop, while the node is not idle", () =>
      delay.take(),
    );
    if (polls !== undefined) polls.onChange = (isIdle) => (isIdle ? delay.pause() : delay.resume());
  }

  /** A name that ends in `_total` makes a counter, and any other a gauge. `labels` are those of the metrics that have one series. */
  add(prefix: string, table: MetricTable, labels: Labels = {}): void {
    for (const [name, [help, read]] of Object.entries(table)) {
      this.register(prefix + name, help, name.endsWith("_total") ? "counter" : "gauge", () => {
        const reading = read();
        const series: Series = typeof reading === "object" ? reading : [[labels, reading]];
        return Array.from(series, ([own, value]) => ({ labels: own, value: Number(value) }));
      });
    }
  }

  /** `unit` is the recorded unit; microseconds are shown as seconds. */
  addHistogram(
    name: string,
    help: string,
    unit: HistogramUnit,
    source: LatencyHistogram | (() => Series<LatencyHistogram>),
  ): void {
    this.register(name, help, "histogram", () =>
      source instanceof LatencyHistogram
        ? samplesOf(name, unit, {}, source)
        : [...source()].flatMap(([labels, histogram]) => samplesOf(name, unit, labels, histogram)),
    );
  }

  /**
   * Exports a record of named figures, such as storage's statistics. The name `bytesWrittenTotal` becomes the
   * counter `<prefix>bytes_written_total`. Names without `Total` at the end become gauges. The names are
   * fixed by this first reading.
   */
  figures(prefix: string, help: string, read: () => Readonly<Record<string, number>>): void {
    // Read once per scrape, so that all figures belong to the same moment.
    let latest = read();
    let readAt = this.scrapes;
    const figure = (name: string) => () => {
      if (readAt !== this.scrapes) {
        latest = read();
        readAt = this.scrapes;
      }
      return latest[name] ?? 0;
    };
    for (const name of Object.keys(latest)) {
      const exported = prefix + name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
      this.add("", { [exported]: [`${help}: ${name}`, figure(name)] });
    }
  }

  get contentType(): string {
    return this.registry.contentType;
  }

  /** All metrics in Prometheus's text format. */
  text(): Promise<string> {
    this.scrapes++;
    return this.registry.metrics();
  }

  /** The registry needs only `name` and `get` of a metric. prom-client's own classes would keep a second copy of each value. */
  private register(name: string, help: string, type: string, read: () => readonly Sample[]): void {
    const get = (): object => ({ name, help, type, values: read() });
    this.registry.registerMetric({ name, get } as unknown as PromClient.Metric);
  }
}
