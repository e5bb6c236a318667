// Node.js cuts short buffers from a shared block, and one that lives on keeps the whole block. So each client that waits in BLPOP or MULTI
// could hold 64 KiB, which no limit counts (perf-reports/runtime.md#a-smaller-pool-of-buffers).

const BLOCK_BYTES = 8 * 1024;

export function shrinkBufferPool(): void {
  Buffer.poolSize = BLOCK_BYTES;
}
