// Configuration changes and their encoding in log entries.
//
// The bytes are those of etcd's raftpb (protobuf). An entry of type `confChange` holds a single change as ConfChange;
// `confChangeV2` entries hold any change. An entry without data leaves a joint configuration. Decoding checks all
// lengths, and that ids are safe integers.
import { BasaltError, ByteReader, Layout, bytesOf } from "../../../base/primitives/index";
import { EntryType } from "../types";
import type { Entry, NodeId } from "../types";

export const ConfChangeType = { addNode: 0, removeNode: 1, updateNode: 2, addLearnerNode: 3 } as const;
export type ConfChangeType = (typeof ConfChangeType)[keyof typeof ConfChangeType];

const CHANGE_TYPE_NAMES = [
  "ConfChangeAddNode",
  "ConfChangeRemoveNode",
  "ConfChangeUpdateNode",
  "ConfChangeAddLearnerNode",
];

/**
 * With `auto`, only several changes at once use a joint configuration. The others always use one, and say whether it is
 * left automatically (`jointImplicit`) or by another change (`jointExplicit`).
 */
export const ConfChangeTransition = { auto: 0, jointImplicit: 1, jointExplicit: 2 } as const;
export type ConfChangeTransition = (typeof ConfChangeTransition)[keyof typeof ConfChangeTransition];

const TRANSITION_NAMES = [
  "ConfChangeTransitionAuto",
  "ConfChangeTransitionJointImplicit",
  "ConfChangeTransitionJointExplicit",
];

export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  /** 0 if the host refused the change after its commit. It then has no effect. */
  readonly nodeId: NodeId;
}

/** One or more changes that take effect together. Without changes and with `auto`, it leaves a joint configuration. */
export interface ConfChange {
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  /** For the host's own use. */
  readonly context: Uint8Array | null;
}

export function isLeaveJoint(change: ConfChange): boolean {
  return change.transition === ConfChangeTransition.auto && change.changes.length === 0;
}

/** True if the change needs a joint configuration. */
export function usesJoint(change: ConfChange): boolean {
  return change.transition !== ConfChangeTransition.auto || change.changes.length > 1;
}

/** Formats a change as etcd prints it, which depends on the type of its entry. */
export function confChangeText(change: ConfChange, type: EntryType = EntryType.confChangeV2): string {
  const single = change.changes[0];
  if (type === EntryType.confChange && single !== undefined) {
    return `type:${CHANGE_TYPE_NAMES[single.type] ?? single.type} node_id:${single.nodeId}${contextText(change)}`;
  }
  let text = `transition:${TRANSITION_NAMES[change.transition] ?? change.transition}`;
  for (const { type, nodeId } of change.changes) {
    text += ` changes:{type:${CHANGE_TYPE_NAMES[type] ?? type} node_id:${nodeId}}`;
  }
  return text + contextText(change);
}

function contextText({ context }: ConfChange): string {
  if (context === null || context.length === 0) return "";
  return ` context:${JSON.stringify(String.fromCharCode(...context))}`;
}

const VARINT = 0;
const BYTES = 2;

/** A message, as its fields with their numbers. */
type Field = readonly [number: number, value: number | Uint8Array | null];

/**
 * Returns the type and data of the entry for this change. `asV1` allows only a single change with the `auto`
 * transition.
 */
export function encodeConfChange(
  change: ConfChange,
  asV1 = false,
): { readonly type: EntryType; readonly data: Uint8Array } {
  const { transition, context } = change;
  if (!asV1) {
    const changes = change.changes.map(({ type, nodeId }): Field => [
      2,
      encodeFields([1, type], [2, nodeId]),
    ]);
    return { type: EntryType.confChangeV2, data: encodeFields([1, transition], ...changes, [3, context]) };
  }
  const single = change.changes[0];
  if (single === undefined || usesJoint(change)) {
    throw new BasaltError(
      "RAFT_CONF_CHANGE_INVALID",
      "Only one change without joint consensus fits the old form.",
    );
  }
  const data = encodeFields([1, 0], [2, single.type], [3, single.nodeId], [4, context]);
  return { type: EntryType.confChange, data };
}

/** Zeros are written, too, as etcd does. Only null is left out. */
function encodeFields(...fields: readonly Field[]): Uint8Array {
  const { encode } = Layout.varint;
  const parts = fields.flatMap(([number, value]) => {
    if (typeof value === "number") return bytesOf(encode((number << 3) | VARINT) + encode(value));
    return value === null ? [] : [bytesOf(encode((number << 3) | BYTES) + encode(value.length)), value];
  });
  return new Uint8Array(Buffer.concat(parts));
}

/**
 * Decodes the change in an entry of type `confChange` or `confChangeV2`. Throws RAFT_CONF_CHANGE_CORRUPT if the data
 * are invalid.
 */
export function decodeConfChange({ type, data }: Pick<Entry, "type" | "data">): ConfChange {
  if (type === EntryType.confChange) {
    const { numbers, bytes } = decodeFields(data, [VARINT, VARINT, VARINT, BYTES]);
    const changes = [singleOf(numbers[2], numbers[3])];
    return { transition: ConfChangeTransition.auto, changes, context: bytes[4]?.at(-1) ?? null };
  }
  const { numbers, bytes } = decodeFields(data, [VARINT, BYTES, BYTES]);
  const changes = (bytes[2] ?? []).map((single) => {
    const [, changeType, nodeId] = decodeFields(single, [VARINT, VARINT]).numbers;
    return singleOf(changeType, nodeId);
  });
  return { transition: known(ConfChangeTransition, numbers[1]), changes, context: bytes[3]?.at(-1) ?? null };
}

/** `wireTypes` are those of field 1, 2 and so on. The results are indexed by the fields' numbers. */
function decodeFields(data: Uint8Array | null, wireTypes: readonly number[]) {
  const reader = new ByteReader(data ?? new Uint8Array(0));
  const numbers: number[] = [];
  const bytes: Uint8Array[][] = [];
  while (reader.remaining > 0 && !reader.failed) {
    const tag = reader.varint();
    const [number, wireType] = [Math.floor(tag / 8), tag % 8];
    if (wireTypes[number - 1] !== wireType) throw corrupt();
    if (wireType === VARINT) numbers[number] = reader.replicaIdVarint();
    else {
      bytes[number] ??= [];
      bytes[number].push(reader.bytes.slice(reader.skip(reader.varint()), reader.at));
    }
  }
  if (reader.failed) throw corrupt();
  return { numbers, bytes };
}

function singleOf(type: number | undefined, nodeId = 0): ConfChangeSingle {
  return { type: known(ConfChangeType, type), nodeId };
}

function known<T extends number>(values: Readonly<Record<string, T>>, number = 0): T {
  const value = Object.values(values).find((each) => each === number);
  if (value === undefined) throw corrupt();
  return value;
}

function corrupt(): BasaltError {
  return new BasaltError("RAFT_CONF_CHANGE_CORRUPT", "A configuration change in the log cannot be decoded.");
}
