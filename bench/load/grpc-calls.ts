// The gRPC calls that the generator can make. Both servers have the key in field 1 and the value in field 2.

export interface GrpcCall {
  readonly path: string;
  readonly hasValue: boolean;
  /** Further fields of the request. */
  readonly rest: readonly number[];
  /** An answer has at least this many values. A shorter one fails the load. */
  readonly answerValues: number;
}

export const SCANNED_KEYS = 10;

export const GRPC_CALLS = {
  etcdPut: { path: "/etcdserverpb.KV/Put", hasValue: true, rest: [], answerValues: 0 },
  // It is linearizable unless the request says otherwise.
  etcdGet: { path: "/etcdserverpb.KV/Range", hasValue: false, rest: [], answerValues: 1 },
  rawPut: { path: "/RawKV/RawPut", hasValue: true, rest: [], answerValues: 0 },
  rawGet: { path: "/RawKV/RawGet", hasValue: false, rest: [], answerValues: 1 },
  // Field 3 is the limit.
  rawScan: {
    path: "/RawKV/RawScanAt",
    hasValue: false,
    rest: [0x18, SCANNED_KEYS],
    answerValues: SCANNED_KEYS,
  },
} as const satisfies Record<string, GrpcCall>;

export type GrpcCallName = keyof typeof GRPC_CALLS;
