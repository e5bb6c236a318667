// The limit for the memory that the requests of one port hold.

export interface HeldLimit {
  /** Of all requests and replies together. */
  readonly heldBytes: number;
  /** A higher total, for the sake of one large request. So a node of any size takes the same requests, if they come one at a time. */
  readonly peakBytes?: number;
  /** Hears when a large request begins to arrive. Its bytes take memory even if it is refused, or never ends. */
  readonly onLarge?: () => void;
}

/** Whether a request may hold `ownBytes`, which are a part of `totalBytes`. */
export function fitsInto(
  { heldBytes, peakBytes = 0 }: HeldLimit,
  totalBytes: number,
  ownBytes: number,
): boolean {
  return totalBytes <= heldBytes || (totalBytes <= peakBytes && totalBytes - ownBytes <= heldBytes / 2);
}
