// The call `Peer.Busy`, a sign that the caller lives although it sends nothing else. Its metadata names the caller.
import { status as Status } from "@grpc/grpc-js";
import type { ServerUnaryCall, sendUnaryData } from "@grpc/grpc-js";
import type { TlsFiles } from "../../../base/config/index";
import { SECRET_HEADER, isAuthorized } from "../admin/cluster-secret";
import type { Identity } from "../connecting/handshake";
import { PEER_SERVICE } from "../transport/peer-service";
import { SERVER_NAME } from "../transport/tls";
import type { SignRoutes } from "./watchdog-orders";

const CLUSTER_HEADER = "basalt-cluster";
const NODE_HEADER = "basalt-node";

/** A connected node, and the secret that it accepts. */
export interface SignTarget {
  readonly address: string;
  readonly secret: string;
}

export function signRoutes(
  nodes: readonly SignTarget[],
  { nodeId, clusterId }: Identity,
  files: TlsFiles | undefined,
): SignRoutes {
  const headers = {
    ":method": "POST",
    ":path": PEER_SERVICE.busy.path,
    "content-type": "application/grpc+proto",
    te: "trailers",
    [CLUSTER_HEADER]: clusterId(),
    [NODE_HEADER]: String(nodeId),
  };
  const targets = nodes.map(({ address, secret }) => {
    return { address, headers: { ...headers, ...(secret !== "" && { [SECRET_HEADER]: secret }) } };
  });
  const tls = files && {
    servername: SERVER_NAME,
    cert: String(files.certificate),
    key: String(files.key),
    ca: String(files.authority),
  };
  return { targets, tls };
}

export function busyHandler(identity: Identity, busy: (node: number) => void) {
  return ({ metadata }: ServerUnaryCall<Buffer, Buffer>, answer: sendUnaryData<Buffer>): void => {
    if (!isAuthorized(metadata, identity) || metadata.get(CLUSTER_HEADER)[0] !== identity.clusterId())
      return answer({ code: Status.PERMISSION_DENIED, details: "The caller is no node of this cluster." });
    busy(Number(metadata.get(NODE_HEADER)[0]));
    answer(null, Buffer.alloc(0));
  };
}
