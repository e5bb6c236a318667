// Makes TLS connections out of accepted sockets. The port limits their number and their time.
import type { Socket } from "node:net";
import { createServer } from "node:tls";
import type { Server, TLSSocket } from "node:tls";
import type { TlsCertificates } from "../../base/config/index";

/** The first byte of every client of TLS. */
const HANDSHAKE_RECORD = 0x16;

export class TlsHandshakes {
  /** It never listens. */
  private readonly server: Server;
  /** TLS wraps the socket, so only the addresses lead from the one to the other. */
  private readonly waiting = new Map<string, (secure: TLSSocket) => void>();

  constructor(
    private readonly certificates: TlsCertificates,
    alpn: readonly string[],
  ) {
    const context = () => ({
      cert: certificates.certificate,
      key: certificates.key,
      ca: certificates.clientAuthority,
    });
    const options = {
      ...context(),
      ALPNProtocols: [...alpn],
      requestCert: certificates.clientAuthority !== undefined,
      rejectUnauthorized: certificates.needsClientCertificate,
    };
    this.server = createServer(options, (secure) => this.completed(secure));
    certificates.whenRenewed?.(() => this.server.setSecureContext(context()));
  }

  /** Takes a paused socket. If its client speaks no TLS, `plain` is called, and all its bytes are still to be read. */
  begin(socket: Socket, ready: (secure: TLSSocket) => void, plain: () => void): void {
    socket.once("readable", () => {
      const bytes = socket.read() as Buffer | null;
      if (bytes === null) return void socket.destroy();
      socket.unshift(bytes);
      if (bytes[0] === HANDSHAKE_RECORD) this.shakeHands(socket, ready);
      // The socket can flow again only from the next tick on.
      else process.nextTick(plain);
    });
  }

  private shakeHands(socket: Socket, ready: (secure: TLSSocket) => void): void {
    const name = nameOf(socket);
    this.waiting.set(name, ready);
    socket.once("close", () => {
      if (this.waiting.get(name) === ready) this.waiting.delete(name);
    });
    this.server.emit("connection", socket);
  }

  private completed(secure: TLSSocket): void {
    const ready = this.waiting.get(nameOf(secure));
    // A client may show no certificate if that is optional, but not a wrong one.
    const hasWrongOne =
      this.certificates.clientAuthority !== undefined &&
      !secure.authorized &&
      secure.getPeerX509Certificate() !== undefined;
    secure.on("error", () => secure.destroy());
    if (ready === undefined || hasWrongOne) secure.destroy();
    else ready(secure);
  }
}

function nameOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
