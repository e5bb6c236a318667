// The members of a Basalt cluster and of an etcd cluster: how each is started, and how it is asked whether it leads.
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { Questions } from "../questions";
import { freePort } from "../servers/index";
import type { ServerKind, ServerProgram } from "../servers/index";

export const MEMBERS = 3;
const HOST = "127.0.0.1";
const ASK_LIMIT_MS = 2000;

export interface ClusterKind {
  readonly title: string;
  readonly members: readonly ServerProgram[];
  /** Whether the member with this client port leads. */
  readonly leads: (port: number) => Promise<boolean>;
}

/** `basalt` is the server of this tree, as it is started for a node alone. `flags` are further options of each node. */
export async function basaltCluster(
  { program, args }: ServerKind,
  flags: readonly string[] = [],
  size = MEMBERS,
): Promise<ClusterKind> {
  const ports = await peerPorts(size);
  const list = ports.map((port, at) => `${at + 1}=${HOST}:${port}`).join(",");
  const members = ports.map((peerPort, at): ServerProgram => {
    const own = ["--node-id", String(at + 1), "--cluster", list, "--grpc-port", String(peerPort), ...flags];
    return {
      name: `basalt-node${at + 1}`,
      title: `node ${at + 1} of Basalt`,
      program,
      args: (port, dataDir) => [...withoutGrpcPort(args(port, dataDir)), ...own],
    };
  });
  return { title: "three nodes", members, leads: basaltLeads };
}

/** A node that joins the cluster of the node at `address`. */
export async function joiningNode(
  { program, args }: ServerKind,
  id: number,
  address: string,
): Promise<ServerProgram> {
  const own = ["--node-id", String(id), "--join", address, "--grpc-port", String(await freePort())];
  return {
    name: `basalt-node${id}`,
    title: `node ${id} of Basalt`,
    program,
    args: (port, dataDir) => [...withoutGrpcPort(args(port, dataDir)), ...own],
  };
}

export function grpcAddressOf({ command }: { readonly command: readonly string[] }): string {
  return `${HOST}:${command[command.indexOf("--grpc-port") + 1]}`;
}

/** A node alone is started with `--grpc-port off`. */
function withoutGrpcPort(args: readonly string[]): string[] {
  const at = args.indexOf("--grpc-port");
  return args.filter((_, index) => index !== at && index !== at + 1);
}

async function basaltLeads(port: number): Promise<boolean> {
  const questions = await Questions.connect(port);
  try {
    return (await questions.info("replication")).get("role") === "master";
  } finally {
    questions.close();
  }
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
      args: (port, dataDir) => [
        ...["--name", name, "--data-dir", resolve(dataDir), "--log-level", "error"],
        ...["--listen-client-urls", url(port), "--advertise-client-urls", url(port)],
        ...["--listen-peer-urls", url(peerPort), "--initial-advertise-peer-urls", url(peerPort)],
        ...["--initial-cluster", list],
      ],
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
  const answer = spawnSync("etcd", ["--version"], { encoding: "utf8" });
  return answer.status === 0 ? /etcd Version: (\S+)/.exec(answer.stdout)?.[1] : undefined;
}

async function peerPorts(count: number): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) ports.add(await freePort());
  return [...ports];
}
