// The load of all figures of latency: GETs and SETs at a rate far below any server's limit.

export const STEADY_RATE = 5000;

/** Its keys must be written first. */
export const STEADY_LOAD = {
  workload: "fifth-set",
  clients: 200,
  keys: 200_000,
  valueBytes: 256,
  compressible: true,
} as const;
