// The calls of RawKV and TransactionalKV, and the timestamps that they use. Each decodes its request, checks the user's rights, asks
// `OrderedKeys`, and turns the result into an answer or a status. kv.proto explains the calls.
import { denialOfKey, denialOfRange } from "../../database/access/index";
import type { NotRunReason } from "../../database/dispatch/index";
import { KvMessages as Messages } from "../../cluster/messages/index";
import type { FieldTable } from "../../cluster/messages/index";
import { MAX_VALUE_BYTES } from "./ordered/index";
import type {
  Done,
  Entry,
  GetRequest,
  KeyError,
  Mutation,
  OrderedKeys,
  RefusalReason,
  ScanRequest,
} from "./ordered/index";
import { decodingMethod } from "./server/method";
import type { Call, Method, StatusName } from "./server/method";

/** The longest value, with room for keys. */
const MAX_REQUEST_BYTES = MAX_VALUE_BYTES + 2 * 1024 * 1024;

const REFUSALS: Readonly<Record<RefusalReason, StatusName>> = {
  invalid: "INVALID_ARGUMENT",
  compacted: "FAILED_PRECONDITION",
  locked: "ABORTED",
  tooLarge: "RESOURCE_EXHAUSTED",
  forbidden: "PERMISSION_DENIED",
  alreadyCommitted: "FAILED_PRECONDITION",
};

const NOT_RUN: Readonly<Record<NotRunReason, readonly [StatusName, string]>> = {
  noLeader: ["UNAVAILABLE", "The call has not run, because no leader could serve it in time. Try again."],
  timeout: ["UNAVAILABLE", "The call has not run, because it has waited too long. Try again."],
  overloaded: ["RESOURCE_EXHAUSTED", "The call has not run, because the node is overloaded. Try again."],
  noSpace: ["RESOURCE_EXHAUSTED", "The call has not run, because a disk is short of space."],
  readOnly: [
    "FAILED_PRECONDITION",
    "The call has not run, because it would change a read-only shard or a standby.",
  ],
  tooLarge: ["RESOURCE_EXHAUSTED", "The call has not run, because it reads or writes too much."],
};

export function kvMethods(keys: OrderedKeys): readonly Method[] {
  return [...writeMethods(keys), ...readMethods(keys), ...scanMethods(keys), ...transactionMethods(keys)];
}

function writeMethods(keys: OrderedKeys): readonly Method[] {
  const write = (call: Call, mutation: Mutation): void => {
    if (isDeniedToWrite(call, mutation)) return;
    const done = answering(call, "writes", (_, commitIndex) =>
      Messages.writeResponse.encode({ commitIndex, success: true }),
    );
    call.owns(keys.write(mutation, call.deadlineMs, done));
  };
  const remove = (call: Call, { key }: { key: string }): void => write(call, { key, value: null });
  return [
    method("/RawKV/RawPut", Messages.putRequest, write),
    method("/TransactionalKV/Put", Messages.putRequest, write),
    method("/RawKV/RawDelete", Messages.keyRequest, remove),
    method("/TransactionalKV/Delete", Messages.keyRequest, remove),
  ];
}

function readMethods(keys: OrderedKeys): readonly Method[] {
  const get = (call: Call, request: GetRequest, encode: (value: string | null) => Uint8Array): void => {
    if (call.isDenied(denialOfKey(call.user, "get", request.key))) return;
    call.owns(keys.get(request, call.deadlineMs, answering(call, "reads", encode)));
  };
  const latest = (ts: bigint | null) =>
    Messages.latestCommitResponse.encode({ ts: ts ?? 0n, exists: ts !== null });
  const issued = (timestamp: bigint) => Messages.timestampResponse.encode({ timestamp });
  const raw = (value: string | null) =>
    Messages.rawGetResponse.encode({ value: value ?? "", exists: value !== null });
  return [
    method("/RawKV/RawGet", Messages.rawGetRequest, (call, { key, ts, groupId }) =>
      get(call, { key, at: ts, group: Number(groupId) }, raw),
    ),
    method("/TransactionalKV/Get", Messages.keyRequest, (call, request) =>
      get(call, request, (value) => Messages.getResponse.encode({ value: value ?? "" })),
    ),
    method("/RawKV/RawLatestCommitTS", Messages.keyRequest, (call, { key }) => {
      if (call.isDenied(denialOfKey(call.user, "get", key === "" ? undefined : key))) return;
      call.owns(keys.latestCommit(key, call.deadlineMs, answering(call, "reads", latest)));
    }),
    method("/Distribution/GetTimestamp", Messages.timestampRequest, (call) =>
      call.owns(keys.timestamp(call.deadlineMs, answering(call, "reads", issued))),
    ),
  ];
}

function scanMethods(keys: OrderedKeys): readonly Method[] {
  const scan = (call: Call, request: ScanRequest, encode: (kv: readonly Entry[]) => Uint8Array): void => {
    if (call.isDenied(denialOfRange(call.user, request.start, request.end))) return;
    const mayKeep = (bytes: number): boolean => call.mayKeep(bytes);
    call.owns(keys.scan({ ...request, mayKeep }, call.deadlineMs, answering(call, "reads", encode)));
  };
  return [
    method("/RawKV/RawScanAt", Messages.rawScanRequest, (call, request) => {
      const { startKey: start, endKey: end, ts: at, reverse, keysOnly } = request;
      const wanted = {
        start,
        end,
        at,
        reverse,
        keysOnly,
        limit: Number(request.limit),
        group: Number(request.groupId),
      };
      scan(call, wanted, (kv) => Messages.rawScanResponse.encode({ kv }));
    }),
    method("/TransactionalKV/Scan", Messages.scanRequest, (call, { startKey: start, endKey: end, limit }) =>
      scan(call, { start, end, limit: Number(limit) }, (kv) => Messages.scanResponse.encode({ kv })),
    ),
  ];
}

/** PreWrite checks the rights on keys. Only the same user can end the transaction. */
function transactionMethods(keys: OrderedKeys): readonly Method[] {
  return [
    method("/TransactionalKV/PreWrite", Messages.preWriteRequest, (call, request) => {
      if (request.mutations.some((kv) => kv.delete && kv.value !== "")) {
        return call.fail("INVALID_ARGUMENT", "A mutation that deletes its key must have no value.");
      }
      const mutations = request.mutations.map((kv) => ({
        key: kv.key,
        value: kv.delete ? null : kv.value,
      }));
      if (mutations.some((mutation) => isDeniedToWrite(call, mutation))) return;
      const wanted = {
        start: request.startTs,
        user: call.user.name,
        lockTtlMs: Number(request.lockTtl),
        mutations,
      };
      const done = answering<readonly KeyError[]>(call, "writes", (errors) =>
        Messages.preWriteResponse.encode({ errors }),
      );
      call.owns(keys.preWrite(wanted, call.deadlineMs, done));
    }),
    method("/TransactionalKV/Commit", Messages.commitRequest, (call, request) => {
      const done = answering<readonly KeyError[]>(call, "writes", (errors, commitIndex) =>
        Messages.commitResponse.encode(errors.length === 0 ? { commitIndex, success: true } : { errors }),
      );
      const wanted = { start: request.startTs, user: call.user.name, keys: request.keys };
      call.owns(keys.commit(wanted, call.deadlineMs, done));
    }),
    method("/TransactionalKV/Rollback", Messages.rollbackRequest, (call, { startTs }) => {
      // It writes a row even if there is no such transaction.
      if (call.isDenied(denialOfKey(call.user, "del") && denialOfKey(call.user, "set"))) return;
      const done = answering(call, "writes", () => Messages.rollbackResponse.encode({ success: true }));
      call.owns(keys.rollback({ start: startTs, user: call.user.name }, call.deadlineMs, done));
    }),
  ];
}

function method<Request extends object>(
  path: string,
  format: FieldTable<Request>,
  serve: (call: Call, request: Request) => void,
): Method {
  const shape = { path, maxRequestBytes: MAX_REQUEST_BYTES, requestStreams: false, responseStreams: false };
  return decodingMethod(shape, format, serve);
}

function isDeniedToWrite(call: Call, { key, value }: Mutation): boolean {
  return call.isDenied(denialOfKey(call.user, value === null ? "del" : "set", key));
}

/** gRPC's clients may repeat a call after UNAVAILABLE. So a write gets that status only if it has certainly not run. */
function answering<Value>(
  call: Call,
  access: "reads" | "writes",
  encode: (value: Value, index: number) => Uint8Array,
): Done<Value> {
  return (result) => {
    if (result.kind === "done") call.reply(encode(result.value, result.index));
    else if (result.kind === "refused") call.fail(REFUSALS[result.reason], result.message);
    else if (result.kind === "notRun") call.fail(...NOT_RUN[result.reason]);
    else if (access === "reads") call.fail(...NOT_RUN.noLeader);
    else call.fail("UNKNOWN", "The leader was lost. The call may have taken effect, or may still.");
  };
}
