// The facts that a node needs to get its data back from the others. They are kept outside RocksDB, which may refuse to open.
// README.md describes the format.
import { murmur3 } from "../../../base/primitives/index";

/** README.md explains each stage. */
export type RepairStage = "found" | "asked" | "released" | "joining";

export interface Damage {
  readonly stage: RepairStage;
  /** A sentence that names the damaged file. */
  readonly reason: string;
  /** How often the damage has stopped the node. */
  readonly stops: number;
}

export interface MemberRecord {
  readonly node: number;
  readonly incarnation: number;
  readonly clusterId: string;
  /** Of the other nodes. */
  readonly addresses: readonly string[];
  readonly damage?: Damage | undefined;
}

const FORMAT = 1;

export function encodeMemberRecord(record: MemberRecord): string {
  const { node, incarnation, clusterId, addresses, damage } = record;
  const json = JSON.stringify({ format: FORMAT, node, incarnation, clusterId, addresses, damage });
  return `${json}\n${checksumOf(json)}\n`;
}

/** Returns undefined if the text is damaged, or has another format. */
export function decodeMemberRecord(text: string): MemberRecord | undefined {
  const [json = "", checksum] = text.split("\n");
  if (checksum !== checksumOf(json)) return undefined;
  const { format, ...record } = JSON.parse(json) as MemberRecord & { readonly format: number };
  return format === FORMAT ? record : undefined;
}

function checksumOf(json: string): string {
  const bytes = Buffer.from(json);
  return murmur3(bytes, 0, bytes.length, 1).toString(16).padStart(8, "0");
}
