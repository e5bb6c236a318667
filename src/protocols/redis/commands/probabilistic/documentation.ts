// COMMAND DOCS for filters and sketches. The versions are those of Redis's module.
import type { DocumentationRow } from "../../documentation/documented-command";

const EACH = "O(1) for each item";
const NODES = "O(N log N), N: compression";
const CHUNK = "O(N), N: size of the chunk";
const ITEMS = "<key#0> <item>*";
const ITEM = "<key#0> <item>";
const PAIRS = "<key#0> items{<item> <increment:integer>}*";
const VALUES = "<key#0> <value:double>*";
const RANKS = "<key#0> <rank:integer>*";
const SCAN = "<key#0> <iterator:integer>";
const LOAD = "<key#0> <iterator:integer> <data>";
const CUCKOO_INSERT = "<key#0> CAPACITY=<capacity:integer>? NOCREATE? ITEMS <item>*";
const GROWTH = "EXPANSION=<expansion:integer>?";
const SOURCES = "<destination#0> <numkeys:integer> <source#1>*";

export const SKETCH_DOCUMENTATION: readonly DocumentationRow[] = [
  ["bf.add", "1.0.0", "O(1)", "Adds an item to a Bloom filter.", ITEM],
  ["bf.card", "2.4.4", "O(1)", "Counts the items of a Bloom filter.", "<key#0>"],
  ["bf.debug", "1.0.0", "O(1)", "Describes the layers of a Bloom filter.", "<key#0>"],
  ["bf.exists", "1.0.0", "O(1)", "Tells whether a Bloom filter may have an item.", ITEM],
  [
    "bf.info",
    "1.0.0",
    "O(1)",
    "Describes a Bloom filter.",
    "<key#0> figure(CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION)?",
  ],
  [
    "bf.insert",
    "1.0.0",
    EACH,
    "Adds items to a Bloom filter, which it may create.",
    `<key#0> CAPACITY=<capacity:integer>? ERROR=<error:double>? ${GROWTH} NOCREATE? NONSCALING? ITEMS <item>*`,
  ],
  ["bf.loadchunk", "1.0.0", CHUNK, "Restores a part of a Bloom filter.", LOAD],
  ["bf.madd", "1.0.0", EACH, "Adds items to a Bloom filter.", ITEMS],
  ["bf.mexists", "1.0.0", EACH, "Tells which items a Bloom filter may have.", ITEMS],
  [
    "bf.reserve",
    "1.0.0",
    "O(1)",
    "Creates a Bloom filter.",
    `<key#0> <error:double> <capacity:integer> ${GROWTH} NONSCALING?`,
  ],
  ["bf.scandump", "1.0.0", CHUNK, "Returns a part of a Bloom filter.", SCAN],
  ["cf.add", "1.0.0", "O(1)", "Adds an item to a cuckoo filter.", ITEM],
  ["cf.addnx", "1.0.0", "O(1)", "Adds an item that a cuckoo filter lacks.", ITEM],
  [
    "cf.compact",
    "2.0.0",
    "O(N), N: size of the filter",
    "Frees the room of deleted items in a cuckoo filter.",
    "<key#0>",
  ],
  ["cf.count", "1.0.0", "O(1)", "Estimates how often a cuckoo filter has an item.", ITEM],
  ["cf.del", "1.0.0", "O(1)", "Deletes an item from a cuckoo filter once.", ITEM],
  ["cf.exists", "1.0.0", "O(1)", "Tells whether a cuckoo filter may have an item.", ITEM],
  ["cf.info", "1.0.0", "O(1)", "Describes a cuckoo filter.", "<key#0>"],
  ["cf.insert", "1.0.0", EACH, "Adds items to a cuckoo filter.", CUCKOO_INSERT],
  ["cf.insertnx", "1.0.0", EACH, "Adds the items that a cuckoo filter lacks.", CUCKOO_INSERT],
  ["cf.loadchunk", "1.0.0", CHUNK, "Restores a part of a cuckoo filter.", LOAD],
  ["cf.mexists", "1.0.0", EACH, "Tells which items a cuckoo filter may have.", ITEMS],
  [
    "cf.reserve",
    "1.0.0",
    "O(1)",
    "Creates a cuckoo filter.",
    `<key#0> <capacity:integer> BUCKETSIZE=<bucketsize:integer>? MAXITERATIONS=<maxiterations:integer>? ${GROWTH}`,
  ],
  ["cf.scandump", "1.0.0", CHUNK, "Returns a part of a cuckoo filter.", SCAN],
  ["cms.incrby", "2.0.0", EACH, "Adds to the counts of items.", PAIRS],
  ["cms.info", "2.0.0", "O(1)", "Describes a count-min sketch.", "<key#0>"],
  [
    "cms.initbydim",
    "2.0.0",
    "O(1)",
    "Creates a count-min sketch of a size.",
    "<key#0> <width:integer> <depth:integer>",
  ],
  [
    "cms.initbyprob",
    "2.0.0",
    "O(1)",
    "Creates a count-min sketch for an error.",
    "<key#0> <error:double> <probability:double>",
  ],
  [
    "cms.merge",
    "2.0.0",
    "O(N), N: counters of all sources",
    "Stores the weighted sum of count-min sketches.",
    `${SOURCES} WEIGHTS=<weight:integer>?*`,
  ],
  ["cms.query", "2.0.0", EACH, "Estimates the counts of items.", ITEMS],
  ["topk.add", "2.0.0", "O(k) for each item", "Counts items for a top-k list.", ITEMS],
  ["topk.count", "2.0.0", EACH, "Estimates the counts of items.", ITEMS],
  ["topk.incrby", "2.0.0", "O(k) for each item", "Counts items several times for a top-k list.", PAIRS],
  ["topk.info", "2.0.0", "O(1)", "Describes a top-k list.", "<key#0>"],
  ["topk.list", "2.0.0", "O(k log k)", "Returns the most frequent items.", "<key#0> WITHCOUNT?"],
  ["topk.query", "2.0.0", "O(k) for each item", "Tells which items are among the most frequent.", ITEMS],
  [
    "topk.reserve",
    "2.0.0",
    "O(1)",
    "Creates a top-k list.",
    "<key#0> <topk:integer> size{<width:integer> <depth:integer> <decay:double>}?",
  ],
  ["tdigest.add", "2.4.0", "O(1) for each value, on average", "Adds observations to a t-digest.", VALUES],
  ["tdigest.byrank", "2.4.0", NODES, "Estimates the values with these ranks.", RANKS],
  ["tdigest.byrevrank", "2.4.0", NODES, "Estimates the values with these ranks from the top.", RANKS],
  ["tdigest.cdf", "2.4.0", NODES, "Estimates the shares of observations below values.", VALUES],
  ["tdigest.create", "2.4.0", "O(1)", "Creates a t-digest.", "<key#0> COMPRESSION=<compression:integer>?"],
  ["tdigest.info", "2.4.0", "O(1)", "Describes a t-digest.", "<key#0>"],
  ["tdigest.max", "2.4.0", "O(1)", "Returns the highest observation.", "<key#0>"],
  [
    "tdigest.merge",
    "2.4.0",
    `${NODES}, for each source`,
    "Merges t-digests.",
    `${SOURCES} COMPRESSION=<compression:integer>? OVERRIDE?`,
  ],
  ["tdigest.min", "2.4.0", "O(1)", "Returns the lowest observation.", "<key#0>"],
  ["tdigest.quantile", "2.4.0", NODES, "Estimates quantiles.", "<key#0> <quantile:double>*"],
  ["tdigest.rank", "2.4.0", NODES, "Estimates the ranks of values.", VALUES],
  ["tdigest.reset", "2.4.0", "O(1)", "Empties a t-digest.", "<key#0>"],
  ["tdigest.revrank", "2.4.0", NODES, "Estimates the ranks of values from the top.", VALUES],
  [
    "tdigest.trimmed_mean",
    "2.4.0",
    NODES,
    "Estimates the mean between two quantiles.",
    "<key#0> <low:double> <high:double>",
  ],
];
