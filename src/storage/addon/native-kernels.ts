// The addon's loops over bytes (native/src/kernels/). Each runs within its call, and keeps no reference to its arguments. A range outside
// of its bytes ends the process.

export const BitOperation = { AND: 0, OR: 1, XOR: 2, NOT: 3 } as const;
export type BitOperation = (typeof BitOperation)[keyof typeof BitOperation];

export interface Kernels {
  /** The number of set bits in the bytes [from, to). */
  countBits(bytes: Uint8Array, from: number, to: number): number;
  /** The position of the first byte in [from, to) that differs from `byte`, or `to` if there is none. */
  findOtherByte(bytes: Uint8Array, from: number, to: number, byte: number): number;
  /** Combines `source` into the bytes of `target` from `at` on. NOT ignores their old values. */
  combineBits(operation: BitOperation, source: Uint8Array, target: Uint8Array, at: number): void;
  /** Copies the bytes [from, to) of a chunk with its patches to `target`. Returns false if the patches are damaged. */
  readPatched(
    chunk: Uint8Array,
    patches: Uint8Array,
    from: number,
    to: number,
    target: Uint8Array,
    at: number,
  ): boolean;

  /** Raises the 16,384 `registers` of a HyperLogLog to the dense ones that begin at `from`. */
  mergeDense(bytes: Uint8Array, from: number, registers: Uint8Array): void;
  /** The same for the sparse runs in [from, to). Returns false unless they cover the registers exactly. */
  mergeRuns(bytes: Uint8Array, from: number, to: number, registers: Uint8Array): boolean;
  packDense(registers: Uint8Array, target: Uint8Array, at: number): void;
  /** Fills the bytes of an Int32Array with the number of registers that have each of the 64 values. */
  countRegisters(registers: Uint8Array, histogram: Uint8Array): void;
}
