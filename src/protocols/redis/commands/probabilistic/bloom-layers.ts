// A Bloom filter is a row of *layers*. When the last one has its capacity, a larger one follows (Almeida and others, "Scalable Bloom Filters").
// Layer i may err at the rate p / ((i + 1)(i + 2)), so all of them together stay below p, however many they are.
//
// All bits of an item lie in one page of each layer (Putze, Sanders and Singler, "Cache-, Hash- and Space-Efficient Bloom Filters"). So an
// addition writes one row. Pages get unequal numbers of items, which raises the error rate. A layer gets more pages to make up for that.
import type { ItemHash } from "./item-hash";
import { MAX_SKETCH_BYTES, PAGE_BYTES, isWithin } from "./paged-value";
import type { PagedValue } from "./paged-value";

export const MAX_LAYERS = 200;
const MAX_HASHES = 128;
/** A layer is sized for this share of its error rate, because the rate of a real filter scatters around the expected one. */
const MARGIN = 0.9;

export interface Layer {
  readonly capacity: number;
  /** Whole pages, or a part of one. */
  readonly bytes: number;
  readonly hashes: number;
  readonly items: number;
  readonly firstPage: number;
}

/** The first four members of `Layer` are stored, in this order. */
export const LAYER_FACTS = 4;

export function layersOf(facts: readonly number[]): Layer[] {
  const layers: Layer[] = [];
  for (let at = 0, firstPage = 0; at < facts.length; at += LAYER_FACTS) {
    const [capacity = NaN, bytes = NaN, hashes = NaN, items = NaN] = facts.slice(at, at + LAYER_FACTS);
    layers.push({ capacity, bytes, hashes, items, firstPage });
    firstPage += Math.ceil(bytes / PAGE_BYTES);
  }
  return layers;
}

export function isValidLayer({ capacity, bytes, hashes, items }: Layer): boolean {
  const isSized = isWithin(bytes, [1, MAX_SKETCH_BYTES]) && (bytes < PAGE_BYTES || bytes % PAGE_BYTES === 0);
  return (
    isSized &&
    isWithin(capacity, [1, 2 ** 44]) &&
    isWithin(hashes, [1, MAX_HASHES]) &&
    isWithin(items, [0, capacity])
  );
}

/** The stored facts of an empty layer. */
export function newLayer(capacity: number, errorRate: number): number[] {
  const hashes = Math.ceil(-Math.log2(errorRate));
  let bytes = Math.ceil((-capacity * Math.log(errorRate)) / Math.LN2 ** 2 / 8) + 8;
  for (; bytes <= MAX_SKETCH_BYTES; bytes = Math.ceil(bytes * 1.01)) {
    if (bytes > PAGE_BYTES) bytes = Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES;
    if (expectedRate(capacity, bytes, hashes) <= MARGIN * errorRate) break;
  }
  return [capacity, bytes, hashes, 0];
}

/** The number of items in a page has a Poisson distribution. Counts far from its mean are left out. */
function expectedRate(items: number, bytes: number, hashes: number): number {
  const bits = 8 * Math.min(bytes, PAGE_BYTES);
  const rateWith = (count: number): number => (1 - (1 - 1 / bits) ** (hashes * count)) ** hashes;
  if (bytes <= PAGE_BYTES) return rateWith(items);
  const mean = (items * PAGE_BYTES) / bytes;
  const reach = 12 * Math.sqrt(mean) + 60;
  let [rate, weights, weight] = [0, 0, 1];
  for (let count = Math.max(0, Math.floor(mean - reach)); count < mean + reach; weight *= mean / ++count) {
    rate += weight * rateWith(count);
    weights += weight;
  }
  return rate / weights;
}

export function pageInLayer({ bytes, firstPage }: Layer, hash: ItemHash): number {
  return firstPage + hash.below(0, Math.ceil(bytes / PAGE_BYTES));
}

/** Whether all bits of the item are set. Its page must be loaded. */
export function isInLayer(value: Pick<PagedValue, "pageAt">, layer: Layer, hash: ItemHash): boolean {
  const page = value.pageAt(pageInLayer(layer, hash) * PAGE_BYTES);
  for (let n = 1; n <= layer.hashes; n++) {
    const bit = hash.below(n, 8 * Math.min(layer.bytes, PAGE_BYTES));
    if ((page[bit >> 3]! & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}

export function setInLayer(value: Pick<PagedValue, "changePageAt">, layer: Layer, hash: ItemHash): void {
  const page = value.changePageAt(pageInLayer(layer, hash) * PAGE_BYTES);
  for (let n = 1; n <= layer.hashes; n++) {
    const bit = hash.below(n, 8 * Math.min(layer.bytes, PAGE_BYTES));
    page[bit >> 3]! |= 1 << (bit & 7);
  }
}
