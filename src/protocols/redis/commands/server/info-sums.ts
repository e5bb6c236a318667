// Makes one text of INFO from those of all cores. Counts and sizes are added up. The rest is that of the first core.
import { human } from "./info-state";

const ADDED_SECTIONS = /^# (?:Clients|Memory|Stats|CPU|Commandstats|Errorstats|Latencystats|Storage)\r/;
/** These are limits, extremes, or the same on each core. */
const HIGHEST = /^(?:max|client_recent_max|total_system_memory|used_data|number_of_|latency_percentiles)/;
/** A whole value, or the values in "calls=2,usec=7". */
const FIGURES = /(?<=^|=)-?[0-9]+(?:\.([0-9]+))?(?=,|$)/g;

export function summedInfo(texts: readonly string[]): string {
  if (texts.length === 1) return texts[0]!;
  const cores = texts.map((text) => text.split(/\r\n(?=# )/));
  return cores[0]!
    .map((first, at) =>
      ADDED_SECTIONS.test(first) ? summedSection(cores.map((sections) => sections[at]!)) : first,
    )
    .join("\r\n");
}

function summedSection(sections: readonly string[]): string {
  const values = new Map<string, string>();
  for (const [, name = "", value = ""] of sections.join("").matchAll(/^(.*):(.*)$/gm)) {
    const figures = value.match(FIGURES) ?? [];
    const combine = (earlier: string, fraction = ""): string => {
      const [one, other] = [Number(earlier), Number(figures.shift() ?? 0)];
      return (HIGHEST.test(name) ? Math.max(one, other) : one + other).toFixed(fraction.length);
    };
    values.set(name, values.get(name)?.replace(FIGURES, combine) ?? value);
  }
  const lines = [...values].map(
    ([name, value]) => `${name}:${derived(name, value, (of) => Number(values.get(of)))}\r\n`,
  );
  return `${sections[0]!.split("\r\n", 1)[0]}\r\n${lines.join("")}`;
}

/** Ratios and short forms follow from the sums. */
function derived(name: string, value: string, sum: (name: string) => number): string {
  if (name.endsWith("_human")) return human(sum(name.replace(/_human$/, "")));
  if (name === "used_memory_peak_perc")
    return `${((100 * sum("used_memory")) / sum("used_memory_peak")).toFixed(2)}%`;
  if (name === "mem_fragmentation_ratio") return (sum("used_memory_rss") / sum("used_memory")).toFixed(2);
  return value.replace(
    /(?<=^calls=([0-9]+),usec=([0-9]+),usec_per_call=)[0-9.]+/,
    (_, calls: string, usec: string) => (Number(usec) / (Number(calls) || 1)).toFixed(2),
  );
}
