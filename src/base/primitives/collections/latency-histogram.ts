// A histogram of non-negative integers, such as microseconds, bytes or operations.
//
// Each power of two is divided into eight equal buckets, so a quantile is at most 12.5 % too high. For example, the
// values 64 to 127 fall into buckets of 8: 64–71, 72–79 and so on. Values of 2^36 or more share the last bucket.
//
// Recording takes a few integer operations on a typed array, so hot paths can afford it. `observability/` converts
// the histogram for Prometheus when a scrape comes.

const SUB_BITS = 3;
const SUB_COUNT = 1 << SUB_BITS;
const MAX_EXPONENT = 36;
const BUCKET_COUNT = (MAX_EXPONENT - SUB_BITS + 2) * SUB_COUNT;
/** A node has two histograms for each command, and most stay empty. They share this until their first value. */
const NO_COUNTS = new Float64Array(BUCKET_COUNT);

export class LatencyHistogram {
  private counts = NO_COUNTS;
  count = 0;
  sum = 0;
  max = 0;

  /** Records `value` as if it had been measured `times` times. */
  record(value: number, times = 1): void {
    if (this.counts === NO_COUNTS) this.counts = NO_COUNTS.slice();
    this.counts[bucketOf(value)]! += times;
    this.count += times;
    this.sum += value * times;
    if (value > this.max) this.max = value;
  }

  /** The upper edge of the bucket that holds the quantile `fraction` (0 to 1), or 0 if nothing was recorded. */
  quantile(fraction: number): number {
    if (this.count === 0) return 0;
    const rank = Math.max(1, Math.ceil(fraction * this.count));
    let seen = 0;
    for (let bucket = 0; bucket < BUCKET_COUNT; bucket++) {
      seen += this.counts[bucket]!;
      if (seen >= rank) return Math.min(upperEdge(bucket), this.max);
    }
    return this.max;
  }

  /** The number of recorded values up to `edge`, rounded up to the end of the bucket that contains `edge`. */
  countAtOrBelow(edge: number): number {
    let seen = 0;
    const last = bucketOf(edge);
    for (let bucket = 0; bucket <= last; bucket++) seen += this.counts[bucket]!;
    return seen;
  }

  add(other: LatencyHistogram): void {
    if (other.count === 0) return;
    if (this.counts === NO_COUNTS) this.counts = other.counts.slice();
    else
      other.counts.forEach((count, bucket) => {
        this.counts[bucket]! += count;
      });
    this.count += other.count;
    this.sum += other.sum;
    this.max = Math.max(this.max, other.max);
  }

  /** The values that were recorded after an earlier copy was made. After a reset, that is all of them. */
  since(earlier: LatencyHistogram): LatencyHistogram {
    const later = new LatencyHistogram();
    if (this.count === earlier.count && this.sum === earlier.sum) return later;
    later.add(this);
    if (earlier.counts.some((count, bucket) => count > this.counts[bucket]!)) return later;
    earlier.counts.forEach((count, bucket) => {
      later.counts[bucket]! -= count;
    });
    later.count -= earlier.count;
    later.sum -= earlier.sum;
    return later;
  }

  reset(): void {
    this.counts = NO_COUNTS;
    this.count = 0;
    this.sum = 0;
    this.max = 0;
  }
}

function bucketOf(value: number): number {
  if (value < SUB_COUNT) return value < 0 ? 0 : value | 0;
  if (value >= 2 ** MAX_EXPONENT) return BUCKET_COUNT - 1;
  let exponent: number;
  let top: number;
  if (value < 0x8000_0000) {
    exponent = 31 - Math.clz32(value);
    top = value >>> (exponent - SUB_BITS);
  } else {
    const high = Math.floor(value / 0x10000);
    exponent = 31 - Math.clz32(high) + 16;
    top = Math.floor(value / 2 ** (exponent - SUB_BITS));
  }
  return (exponent - SUB_BITS) * SUB_COUNT + top;
}

/** The largest integer in the bucket. */
function upperEdge(bucket: number): number {
  if (bucket < SUB_COUNT) return bucket;
  const exponent = Math.floor(bucket / SUB_COUNT) - 1;
  const top = (bucket % SUB_COUNT) + SUB_COUNT;
  return (top + 1) * 2 ** exponent - 1;
}
