// The parameters `ts-*`: the defaults of new time series.
import {
  AGGREGATORS,
  CHUNK_SIZES,
  DUPLICATE_POLICIES,
  Level,
  MAX_RULES,
} from "../../../base/primitives/index";
import { floatOf, formatFloat } from "../../../formats/resp/index";
import type { Compaction, LiveSettings } from "./live-settings";
import { integerParameter, memoryParameter, parseMemory, valueParameter, wordParameter } from "./parameter";
import type { Judged, Parameter } from "./parameter";

const UNITS_MS: Readonly<Record<string, number>> = { m: 1, s: 1000, M: 60_000, h: 3_600_000, d: 86_400_000 };
const RULE_FORM =
  "each rule must be aggregator:bucket:retention[:alignment], such as avg:1M:7d. The units are m (milliseconds), s, M (minutes), h and d";

export function seriesParameters(settings: LiveSettings): readonly Parameter[] {
  return [
    integerParameter(settings, "ts-retention-policy", "seriesRetentionMs", 0),
    chunkSizeParameter(settings),
    wordParameter(
      "ts-duplicate-policy",
      DUPLICATE_POLICIES,
      () => settings.seriesDuplicatePolicy,
      (word) => {
        settings.seriesDuplicatePolicy = DUPLICATE_POLICIES.find((each) => each === word)!;
      },
    ),
    integerParameter(settings, "ts-ignore-max-time-diff", "seriesIgnoredMs", 0),
    valueParameter(
      "ts-ignore-max-val-diff",
      () => formatFloat(settings.seriesIgnoredDifference),
      (text) => {
        const difference = floatOf(text) ?? NaN;
        if (!Number.isFinite(difference) || difference < 0)
          return { problem: "argument must be a finite number that is not negative" };
        return {
          value: () => void Object.assign(settings, { seriesIgnoredDifference: Math.abs(difference) }),
        };
      },
    ),
    compactionParameter(settings),
    wordParameter(
      "ts-encoding",
      ["compressed", "uncompressed"],
      () => settings.seriesCompactionEncoding,
      (word) => {
        settings.seriesCompactionEncoding = word === "compressed" ? word : "uncompressed";
      },
    ),
  ].map((parameter) => ({
    ...parameter,
    fixedBelow: { level: Level.seriesDefaults, value: parameter.get() },
  }));
}

function chunkSizeParameter(settings: LiveSettings): Parameter {
  const { least, most, step } = CHUNK_SIZES;
  const size = memoryParameter(settings, "ts-chunk-size-bytes", "seriesChunkBytes", least, most);
  const judge: Parameter["judge"] = (text) =>
    Number(parseMemory(text) ?? 0) % step === 0
      ? size.judge(text)
      : { problem: `argument must be a multiple of ${step}` };
  return { ...size, judge };
}

function compactionParameter(settings: LiveSettings): Parameter {
  let shown = "";
  return valueParameter(
    "ts-compaction-policy",
    () => shown,
    (text) => {
      const judged = compactionsOf(text);
      if ("problem" in judged) return judged;
      return {
        value: () => {
          settings.seriesCompactions = judged.value;
          shown = text;
        },
      };
    },
  );
}

/** Example: `max:1M:1h;twa:1d:0m:6h`. */
function compactionsOf(text: string): Judged<readonly Compaction[]> {
  const compactions: Compaction[] = [];
  for (const rule of text.split(";").filter((each) => each !== "")) {
    const [name, ...times] = rule.split(":");
    const aggregator = AGGREGATORS.find((each) => each === name!.toLowerCase());
    const [durationMs = NaN, retentionMs = NaN, alignMs = 0] = times.map(millisecondsOf);
    const areTimesValid = times.length <= 3 && [durationMs, retentionMs, alignMs].every(Number.isSafeInteger);
    if (aggregator === undefined || !areTimesValid || durationMs === 0) return { problem: RULE_FORM };
    const isSame = (other: Compaction): boolean =>
      other.aggregator === aggregator && other.durationMs === durationMs && other.alignMs === alignMs;
    if (compactions.some(isSame)) return { problem: "two rules would write to the same series" };
    if (compactions.push({ aggregator, durationMs, retentionMs, alignMs }) > MAX_RULES)
      return { problem: `a series may have ${MAX_RULES} rules` };
  }
  return { value: compactions };
}

/** NaN if the text is no duration. */
function millisecondsOf(text: string): number {
  const [, digits, unit = ""] = /^([0-9]+)([a-zA-Z])$/.exec(text) ?? [];
  return Number(digits) * (UNITS_MS[unit] ?? UNITS_MS[unit.toLowerCase()] ?? NaN);
}
