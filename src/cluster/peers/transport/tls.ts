// TLS with certificates on both sides. Without the files, connections are not encrypted.
//
// **A certificate is accepted if the cluster's own authority has issued it, whatever names it contains.** Every holder of
// such a certificate may open connections as a node. Checking the host name of the other direction alone would add
// nothing, and would break nodes that are reached by several names. So the authority must not issue certificates for
// anything else.
import { ChannelCredentials, ServerCredentials } from "@grpc/grpc-js";
import type { ConnectionOptions, SecureContextOptions } from "node:tls";
import type { TlsFiles } from "../../../base/config/index";

/** The name that TLS announces to the server. It is not checked, and IP addresses are not allowed here. */
export const SERVER_NAME = "basalt";

export function serverCredentials(files: TlsFiles | undefined): ServerCredentials {
  return files === undefined ? ServerCredentials.createInsecure() : new RenewableCredentials(files);
}

/** `ServerCredentials.createSsl` cannot replace its certificate. */
class RenewableCredentials extends ServerCredentials {
  constructor(files: TlsFiles) {
    super({ requestCert: true }, secureContext(files));
    files.whenRenewed?.(() => this.updateSecureContextOptions(secureContext(files)));
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other;
  }
}

function secureContext({ certificate, key, authority }: TlsFiles): SecureContextOptions {
  return { cert: certificate, key, ca: authority };
}

export function channelCredentials(files: TlsFiles | undefined): ChannelCredentials {
  if (files === undefined) return ChannelCredentials.createInsecure();
  const { certificate, key, authority } = files;
  return ChannelCredentials.createSsl(authority, key, certificate, { checkServerIdentity: () => undefined });
}

/** The same for a connection of a lane. */
export function connectionOptions(files: TlsFiles): ConnectionOptions {
  return { servername: SERVER_NAME, checkServerIdentity: () => undefined, ...secureContext(files) };
}
