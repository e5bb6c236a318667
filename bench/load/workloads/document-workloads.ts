// Workloads for JSON documents, a Bloom filter and time series. They need a server with these types.
import { DOCUMENT, LARGE_DOCUMENT, NEW_ELEMENT, SCORE, SERIES } from "./request-template";
import { only } from "./workload";
import type { Preload, WorkloadForm } from "./workload";

export const DOCUMENT_BYTES = 1024;
/** At the default error rate, such a filter has 100 MB. */
const FILTER_CAPACITY = "71000000";

/** An object with this many bytes, which has orders by their ids. */
function document(bytes: number): string {
  const order = (at: number): object => ({
    customer: `customer-${at}`,
    total: 19.95,
    items: 3,
    isPaid: true,
    tags: ["gift", "express"],
  });
  const orders = Array.from({ length: Math.floor(bytes / 110) }, (_, at) => [`order${at}`, order(at)]);
  const withNote = (note: string): string =>
    JSON.stringify({ orders: Object.fromEntries(orders) as object, note });
  return withNote("n".repeat(bytes - withNote("").length));
}

const SET_WHOLE = only("ok", "JSON.SET", DOCUMENT, "$", document(DOCUMENT_BYTES));
const MEMBER = "$.orders.order5.items";
const bulkBytes = (length: number): number => `$${length}\r\n\r\n`.length + length;

export const documentPreloads = {
  documents: { requests: SET_WHOLE, keysPerRequest: 1 },
  "large-documents": {
    requests: only("ok", "JSON.SET", LARGE_DOCUMENT, "$", document(2 ** 20)),
    keysPerRequest: 1,
  },
  filter: {
    requests: only("any", "BF.INSERT", "filter", "CAPACITY", FILTER_CAPACITY, "ITEMS", "first"),
    keysPerRequest: 1,
    single: true,
  },
  // Two samples of a series may arrive in the same millisecond.
  series: {
    requests: only(
      "digit",
      "TS.ADD",
      SERIES,
      "1",
      "0",
      "DUPLICATE_POLICY",
      "LAST",
      "LABELS",
      "kind",
      "bench",
    ),
    keysPerRequest: 1,
  },
} as const satisfies Record<string, Preload>;

const small = { preload: "documents", valueless: true } as const;
const large = { preload: "large-documents", valueless: true } as const;

export const documentWorkloads = {
  "json-set": { title: "JSON.SET of 1 KiB", requests: SET_WHOLE, ...small },
  "json-get": {
    title: "JSON.GET of 1 KiB",
    requests: only(bulkBytes(DOCUMENT_BYTES), "JSON.GET", DOCUMENT),
    ...small,
  },
  "json-set-member": {
    title: "JSON.SET of a member in 1 KiB",
    requests: only("ok", "JSON.SET", DOCUMENT, MEMBER, "4"),
    ...small,
  },
  "json-get-member": {
    title: "JSON.GET of a member in 1 KiB",
    requests: only(bulkBytes(3), "JSON.GET", DOCUMENT, MEMBER),
    ...small,
  },
  "json-set-large": {
    title: "JSON.SET of a member in 1 MiB",
    requests: only("ok", "JSON.SET", LARGE_DOCUMENT, MEMBER, "4"),
    ...large,
  },
  "json-get-large": {
    title: "JSON.GET of a member in 1 MiB",
    requests: only(bulkBytes(3), "JSON.GET", LARGE_DOCUMENT, MEMBER),
    ...large,
  },
  "bf-add": {
    title: "BF.ADD to 100 MB",
    requests: only("digit", "BF.ADD", "filter", NEW_ELEMENT),
    preload: "filter",
    keyless: true,
    valueless: true,
  },
  // The time in the reply has as many digits as a counter.
  "ts-add": {
    title: "TS.ADD",
    requests: only("counter", "TS.ADD", SERIES, "*", SCORE),
    preload: "series",
    valueless: true,
  },
} as const satisfies Record<string, WorkloadForm<keyof typeof documentPreloads>>;
