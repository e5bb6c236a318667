// grpc-js 1.14 announces its target as the name of the TLS server, even if that is an IP address. Node.js refuses such a name. No option of
// grpc-js omits it, and etcd3 passes none when it logs in. So this file replaces `tls.connect` (perf-reports/runtime.md#private-interfaces).
import { isIP } from "node:net";
import tls from "node:tls";
import type { ConnectionOptions, TLSSocket } from "node:tls";

const { connect } = tls;

/** Without a name, Node.js checks the certificate against `host`. */
function connectWithoutName(first: ConnectionOptions | number | string, ...rest: unknown[]): TLSSocket {
  const namesAddress =
    typeof first === "object" && first.servername === first.host && isIP(first.host ?? "") !== 0;
  return Reflect.apply(connect, tls, [
    namesAddress ? { ...first, servername: "" } : first,
    ...rest,
  ]) as TLSSocket;
}

/** Call this before gRPC connects to a server whose certificate must have its address. */
export function allowTlsToAddresses(): void {
  Object.assign(tls, { connect: connectWithoutName });
}
