// LATENCY: shows spikes by event, and the distribution of each command's times.
import type { Steps } from "../../../../database/kv/index";
import type { LatencyHistogram } from "../../../../base/primitives/index";
import type { Command, ContextWith } from "../../table/context";
import { noSamples } from "../../errors";
import { Flags, Tips, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { eachArgument } from "../many-arguments";
import { mapOf, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { latencyDoctor, latencyGraph } from "./latency-report";

type LatencyContext = ContextWith<never, "accounting" | "clock" | "table">;

function history({ args, reply, server }: LatencyContext): void {
  const samples = server.accounting.latency.of(args.string(2))?.samples ?? [];
  reply.array(samples.length);
  for (const { atSeconds, ms } of samples) writeReply(reply, [atSeconds, ms]);
}

/** LATENCY LATEST: for each event its name, the time and length of its latest spike, and the longest ever. */
function latest({ reply, server }: LatencyContext): void {
  const { events } = server.accounting.latency;
  reply.array(events.size);
  for (const [event, { samples, maxMs }] of events) {
    const sample = samples.at(-1)!;
    writeReply(reply, [event, sample.atSeconds, sample.ms, maxMs]);
  }
}

/** LATENCY RESET [event …]: replies with the number of events that were forgotten. */
function reset({ args, reply, server }: LatencyContext): void {
  const { latency } = server.accounting;
  if (args.count === 2) return reply.integer(latency.reset());
  let count = 0;
  for (let i = 2; i < args.count; i++) count += latency.reset(args.string(i));
  reply.integer(count);
}

function graph({ args, reply, server }: LatencyContext): void {
  const event = args.string(2);
  const history = server.accounting.latency.of(event);
  if (history === undefined) {
    return reply.error(noSamples(event));
  }
  reply.verbatim("txt", latencyGraph(event, history, Math.floor(server.clock.wallMs() / 1000)));
}

function doctor({ reply, server }: LatencyContext): void {
  const { settings, accounting } = server;
  reply.verbatim("txt", latencyDoctor(accounting.latency.events, settings.latencyThresholdMs));
}

/** LATENCY HISTOGRAM [command …]: for each command that has run, its calls and the distribution of their times. */
function histogram(context: LatencyContext): void | Steps {
  const { args, reply, server } = context;
  const { table } = server;
  const wanted = new Set(args.count === 2 ? table.everyCommand : []);
  const add = (at: number): void => {
    const command = table.byFullName(args.string(at).toLowerCase());
    if (command !== undefined) for (const each of [command, ...command.subcommands]) wanted.add(each);
  };
  return eachArgument(context, 2, add, () => {
    const found = [...wanted].filter(({ executionUs }) => executionUs.count > 0);
    writeReply(reply, mapOf(found.map((command) => [command.name, described(command)])));
  });
}

function described({ executionUs }: Command): NestedReply {
  return { calls: executionUs.count, histogram_usec: mapOf(cumulativeBuckets(executionUs)) };
}

/**
 * The number of values below each power of two. The numbers are exact, because the histogram's finer buckets have edges
 * there, too. Powers that add no values are left out.
 */
export function cumulativeBuckets(histogram: LatencyHistogram): [edge: number, count: number][] {
  const buckets: [number, number][] = [];
  let before = 0;
  for (let exponent = 0; before < histogram.count && exponent <= 40; exponent++) {
    const count = histogram.countAtOrBelow(2 ** exponent - 1);
    if (count > before) buckets.push([2 ** exponent, count]);
    before = count;
  }
  return buckets;
}

export const LATENCY: Row<LatencyContext> = container("latency", [
  local("history", 3, Flags.administration, history, Tips.eachNode),
  local("latest", 2, Flags.administration, latest, Tips.eachNode),
  local("reset", -2, Flags.administration, reset, Tips.allNodes),
  local("graph", 3, Flags.administration, graph, Tips.eachNode),
  local("doctor", 2, Flags.administration, doctor, Tips.eachNode),
  local("histogram", -2, Flags.administration, histogram, Tips.eachNode),
]);
