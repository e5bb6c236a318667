// The members of a Basalt cluster and of an etcd cluster: how each is started, and how it is asked whether it leads.
import { resolve } from "node:path";
import { portOf, withFlags, withFreePorts, withPort } from "./flags";
import { asking } from "./questions";
import { versionOf } from "./server-kinds";
import type { ServerProgram } from "./server-kinds";
import { freePort } from "./server-process";
import type { ServerProcess } from "./server-process";

const MEMBERS = 3;
const HOST = "127.0.0.1";
const ASK_LIMIT_MS = 2000;

export interface ClusterKind {
  readonly title: string;
  readonly members: readonly ServerProgram[];
  /** Whether the member with this client port leads. */
  readonly leads: (port: number) => Promise<boolean>;
}

export interface ClusterLayout {
  /** Default: three. */
  readonly nodes?: number;
  /** Further options of each node. */
  readonly flags?: readonly (string | number)[];
  /** The names of further ports of each node. */
  readonly ports?: readonly string[];
}

/** `basalt` is the server as it is started for a node alone. */
export async function basaltCluster(
  basalt: ServerProgram,
  { nodes = MEMBERS, flags = [], ports = [] }: ClusterLayout,
): Promise<ClusterKind> {
  const peers = await peerPorts(nodes);
  const list = peers.map((port, at) => `${at + 1}=${HOST}:${port}`).join(",");
  const members = peers.map((port, at) =>
    withFreePorts(withFlags(member(basalt, at + 1, port), "--cluster", list, ...flags), ports),
  );
  const leads = (port: number): Promise<boolean> =>
    asking(port, async (node) => (await node.info("replication")).get("role") === "master");
  return { title: "the nodes", members: await Promise.all(members), leads };
}

/** A node that joins the cluster of the node at `address`. */
export async function joiningNode(
  basalt: ServerProgram,
  id: number,
  address: string,
): Promise<ServerProgram> {
  return withFlags(member(basalt, id, await freePort()), "--join", address);
}

function member(basalt: ServerProgram, id: number, peerPort: number): ServerProgram {
  const named = { ...basalt, name: `basalt-node${id}`, title: `node ${id} of Basalt` };
  return withFlags(withPort(named, "grpc", peerPort), "--node-id", id);
}

export function grpcAddressOf(node: ServerProcess): string {
  return `${HOST}:${portOf(node, "grpc")}`;
}

export async function etcdCluster(): Promise<ClusterKind> {
  const ports = await peerPorts(MEMBERS);
  const url = (port: number): string => `http://${HOST}:${port}`;
  const list = ports.map((port, at) => `etcd${at + 1}=${url(port)}`).join(",");
  const members = ports.map((peerPort, at): ServerProgram => {
    const name = `etcd${at + 1}`;
    return {
      name,
      title: `member ${at + 1} of etcd`,
      program: "etcd",
      args: (port, dataDir) =>
        Object.entries({
          name,
          "data-dir": resolve(dataDir),
          "log-level": "error",
          "listen-client-urls": url(port),
          "advertise-client-urls": url(port),
          "listen-peer-urls": url(peerPort),
          "initial-advertise-peer-urls": url(peerPort),
          "initial-cluster": list,
        }).flatMap(([flag, value]) => [`--${flag}`, value]),
      isReady: async (port) => (await etcdStatus(port)) !== undefined,
    };
  });
  const leads = async (port: number): Promise<boolean> => (await etcdStatus(port)) === "leader";
  return { title: "etcd", members, leads };
}

/** Undefined while the member does not answer or knows no leader. */
async function etcdStatus(port: number): Promise<"leader" | "follower" | undefined> {
  const signal = AbortSignal.timeout(ASK_LIMIT_MS);
  const question = { method: "POST", body: "{}", signal };
  let status: unknown;
  try {
    status = await (await fetch(`http://${HOST}:${port}/v3/maintenance/status`, question)).json();
  } catch {
    // It is still starting.
    return undefined;
  }
  // `leader` is absent while there is none.
  const text = JSON.stringify(status);
  const own = /"member_id":"(\d+)"/.exec(text)?.[1];
  const leader = /"leader":"(\d+)"/.exec(text)?.[1];
  if (own === undefined || leader === undefined) return undefined;
  return own === leader ? "leader" : "follower";
}

/** The installed version, or undefined if etcd is not installed. */
export function etcdVersion(): string | undefined {
  return versionOf("etcd", /etcd Version: (\S+)/);
}

function peerPorts(length: number): Promise<number[]> {
  return Promise.all(Array.from({ length }, freePort));
}
