// The first frame on each stream, from both sides. It proves that both nodes belong to the same cluster and that each is
// the node that the other expects.
import { FORMAT_VERSION, decodeFrame, encodeHello } from "../../messages/index";
import type { Frame, Hello, LaneName } from "../../messages/index";
import { isSameSecret, secretsOf } from "../admin/cluster-secret";
import type { ClusterSecrets } from "../admin/cluster-secret";

/** Both sides give up if there is no hello by then. */
export const HANDSHAKE_TIMEOUT_MS = 3000;

/** Callers recognize this refusal by its text, which all releases share. */
export const SECRETS_DIFFER = "The cluster secrets differ. Give all nodes the same one.";

/** So is this one, which a probe gets from a release below level 10. */
export const UNKNOWN_LANE = "The lane is unknown.";
export const NO_ANSWER = "It did not answer in time.";
const UNUSED = { incarnation: 0, address: "", redisAddress: "", lastIndex: 0, otherLogs: [] } as const;

export interface Identity extends ClusterSecrets {
  readonly nodeId: number;
  /** Nodes refuse connections from another cluster. "" until this node belongs to one: then it accepts only introductions. */
  readonly clusterId: () => string;
  /** This node's present state, for a hello. */
  readonly place: () => Pick<
    Hello,
    "incarnation" | "start" | "address" | "redisAddress" | "lastIndex" | "otherLogs" | "histories"
  >;
  /** The highest level that this release can run, and the level of the cluster. */
  readonly levels: () => Pick<Hello, "highestLevel" | "clusterLevel">;
  /** Returns a sentence if this node of the cluster may not connect, for example because its incarnation is wrong. */
  readonly greeted: (hello: Hello) => string | undefined;
}

export function helloTo(to: number, lane: LaneName, identity: Identity, secret = identity.secret): Buffer {
  const { nodeId: from, clusterId, place, levels } = identity;
  const named = { formatVersion: FORMAT_VERSION, clusterId: clusterId(), from, to, lane, secret };
  return encodeHello({ ...named, ...place(), ...levels() });
}

export type ShortIdentity = Pick<Identity, "nodeId" | "clusterId" | "secret" | "levels">;

/** A hello that names no lane, and always fits into a small packet. */
export function shortHelloTo(to: number, { nodeId: from, clusterId, secret, levels }: ShortIdentity): Buffer {
  const named = { formatVersion: FORMAT_VERSION, clusterId: clusterId(), from, to, secret, lane: undefined };
  return encodeHello({ ...named, ...UNUSED, ...levels() });
}

/** The other side of a stream that was accepted. */
export interface Greeting {
  readonly from: number;
  readonly lane: LaneName;
  readonly highestLevel: number;
  /** An answer repeats it. So a caller with the previous secret does not learn the current one. */
  readonly secret: string;
}

/**
 * Reads the first frame of the other side. Returns a sentence if this node refuses it. A sender without the secret learns
 * nothing else about the cluster.
 */
export function greetingOf(frame: Buffer, identity: Identity): Greeting | string {
  const hello = helloIn(frame);
  if (hello === undefined) return "The first frame is not a hello.";
  const { from, lane, highestLevel, secret } = hello;
  const refusal = whyMisdirected(hello, identity);
  if (refusal !== undefined) return refusal;
  if (lane === undefined) return UNKNOWN_LANE;
  return identity.greeted(hello) ?? { from, lane, highestLevel, secret };
}

/** The node that begins a probe with this frame. undefined for any other frame, and for a sender that `greetingOf` will refuse. */
export function proberOf(frame: Buffer, identity: Identity): number | undefined {
  const { hello, padding } = frameIn(frame) ?? {};
  const isProbe = hello !== undefined && padding !== undefined;
  return isProbe && whyMisdirected(hello, identity) === undefined ? hello.from : undefined;
}

function whyMisdirected(hello: Hello, identity: Identity): string | undefined {
  const { from, to } = hello;
  const stranger = whyStranger(hello, identity);
  if (stranger !== undefined) return stranger;
  const [nodeId, clusterId] = [identity.nodeId, identity.clusterId()];
  if (hello.clusterId === "" || clusterId === "") {
    return `Node ${clusterId === "" ? nodeId : from} is still waiting for the other first members of its cluster.`;
  }
  if (hello.clusterId !== clusterId) {
    return `The nodes belong to different clusters: ${hello.clusterId} and ${clusterId}.`;
  }
  if (to !== nodeId) return `Node ${to} was expected, but this is node ${nodeId}. Check the addresses.`;
  return from === nodeId || from === 0 ? `Two nodes have the id ${from}.` : undefined;
}

/** Why this node cannot talk to the sender at all. */
export function whyStranger(
  { formatVersion, secret }: { readonly formatVersion: number; readonly secret: string },
  secrets: ClusterSecrets,
): string | undefined {
  if (formatVersion !== FORMAT_VERSION) {
    return `The nodes speak different versions: ${formatVersion} and ${FORMAT_VERSION}. Run the same release on both.`;
  }
  return secretsOf(secrets).some((own) => isSameSecret(secret, own)) ? undefined : SECRETS_DIFFER;
}

/** undefined if the frame is no hello. */
export function helloIn(frame: Buffer): Hello | undefined {
  return frameIn(frame)?.hello;
}

function frameIn(frame: Buffer): Frame | undefined {
  try {
    return decodeFrame(frame);
  } catch {
    return undefined;
  }
}
