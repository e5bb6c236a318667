// COMMAND DOCS for time series. The versions are those of Redis's module.
import type { DocumentationRow } from "../../documentation/documented-command";

const POLICY = "(BLOCK | FIRST | LAST | MIN | MAX | SUM)?";
const RETENTION = "RETENTION=<retentionPeriod:integer>?";
const SETTINGS = `CHUNK_SIZE=<size:integer>? DUPLICATE_POLICY=policy${POLICY} IGNORE=ignore{<ignoreMaxTimediff:integer> <ignoreMaxValDiff:double>}?`;
const LABELS = "LABELS=labels{<label> <value>}?*";
const CREATION = `${RETENTION} ENCODING=enc(UNCOMPRESSED | COMPRESSED)? ${SETTINGS}`;
const INCREMENT = `<key#0> <value:double> TIMESTAMP=<timestamp>? ${CREATION} ${LABELS}`;
const SAMPLES =
  "<fromTimestamp> <toTimestamp> LATEST? FILTER_BY_TS=<timestamp:integer>?* FILTER_BY_VALUE=values{<min:double> <max:double>}?";
const BUCKETS =
  "COUNT=<count:integer>? aggregation{ALIGN=<align>? AGGREGATION=<aggregators> <bucketDuration:integer> BUCKETTIMESTAMP=<bt>? EMPTY?}?";
const SHOWN_LABELS = "labels(WITHLABELS | SELECTED_LABELS=<label>*)?";
const FILTER = "FILTER=<filterExpr>*";
const RANGE = `<key#0> ${SAMPLES} ${BUCKETS}`;
const MRANGE = `${SAMPLES} ${SHOWN_LABELS} ${BUCKETS} ${FILTER} groupby{GROUPBY=<label> REDUCE=<reducer>}?`;
const ADDITION = "O(1), or O(N) for a rule, N: samples of the bucket that changes";
const IN_RANGE = "O(N), N: samples in the range";
const MATCHING = "O(N), N: series of the narrowest filter";
const IN_RANGES = "O(N+M), N: series of the narrowest filter, M: their samples in the range";

export const TIME_SERIES_DOCUMENTATION: readonly DocumentationRow[] = [
  [
    "ts.add",
    "1.0.0",
    ADDITION,
    "Adds a sample to a time series, which it may create.",
    `<key#0> <timestamp> <value:double> ${CREATION} ON_DUPLICATE=policy_ovr${POLICY} ${LABELS}`,
  ],
  [
    "ts.alter",
    "1.0.0",
    "O(N), N: labels and expired chunks",
    "Changes the settings or labels of a time series.",
    `<key#0> ${RETENTION} ${SETTINGS} ${LABELS}`,
  ],
  ["ts.create", "1.0.0", "O(N), N: labels", "Creates a time series.", `<key#0> ${CREATION} ${LABELS}`],
  [
    "ts.createrule",
    "1.0.0",
    "O(1)",
    "Lets one time series receive the aggregated buckets of another.",
    "<sourceKey#0> <destKey#1> AGGREGATION=<aggregator> <bucketDuration:integer> <alignTimestamp:integer>?@1.8.0",
  ],
  [
    "ts.decrby",
    "1.0.0",
    ADDITION,
    "Adds a sample that is lower than the newest one by an amount.",
    INCREMENT,
  ],
  [
    "ts.del",
    "1.6.0",
    "O(N), N: chunks in the range",
    "Deletes the samples in a range of time.",
    "<key#0> <fromTimestamp> <toTimestamp>",
  ],
  ["ts.deleterule", "1.0.0", "O(1)", "Deletes a rule between two time series.", "<sourceKey#0> <destKey#1>"],
  ["ts.get", "1.0.0", "O(1)", "Returns the newest sample of a time series.", "<key#0> LATEST?@1.8.0"],
  [
    "ts.incrby",
    "1.0.0",
    ADDITION,
    "Adds a sample that is higher than the newest one by an amount.",
    INCREMENT,
  ],
  ["ts.info", "1.0.0", "O(1)", "Describes a time series.", "<key#0> DEBUG?"],
  [
    "ts.madd",
    "1.0.0",
    "O(1) for each sample",
    "Adds samples to time series that exist.",
    "ktv{<key#0> <timestamp> <value:double>}*",
  ],
  [
    "ts.mget",
    "1.0.0",
    MATCHING,
    "Returns the newest sample of each time series with certain labels.",
    `LATEST?@1.8.0 ${SHOWN_LABELS} ${FILTER}`,
  ],
  ["ts.mrange", "1.0.0", IN_RANGES, "Returns a range of each time series with certain labels.", MRANGE],
  [
    "ts.mrevrange",
    "1.4.0",
    IN_RANGES,
    "Returns a range of each time series with certain labels, newest first.",
    MRANGE,
  ],
  ["ts.queryindex", "1.0.0", MATCHING, "Lists the time series with certain labels.", "<filterExpr>*"],
  ["ts.range", "1.0.0", IN_RANGE, "Returns samples or aggregated buckets of a time series.", RANGE],
  [
    "ts.revrange",
    "1.4.0",
    IN_RANGE,
    "Returns samples or aggregated buckets of a time series, newest first.",
    RANGE,
  ],
];
