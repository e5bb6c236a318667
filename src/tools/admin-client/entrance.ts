// Finds the port through which a command enters a cluster, and explains why there is none.
//
// At a gRPC port, the command then calls each node directly. At an admin port, all calls go through that port.
import { once } from "node:events";
import { connect } from "node:tls";
import { BasaltError } from "../../base/primitives/index";
import { endpointOf } from "../../cluster/control/index";
import type { OpenPorts } from "../../cluster/control/index";
import {
  DEFAULT_ADMIN_PORT,
  DEFAULT_GRPC_PORT,
  clusterSecretsOf,
  readAuthority,
  readTlsFiles,
} from "../../base/config/index";
import type { ValuesOf, clusterOptions } from "../../base/config/index";
import { SECRET_HEADER } from "../../cluster/peers/index";
import { AdminClient, NoAnswer } from "./admin-client";
import type { AdminMethods, RequestOf, ResponseOf } from "./admin-client";
import { ANSWER_TIMEOUT_MS, reasonOf } from "./raft-group";

export interface Entrance {
  readonly address: string;
  /** undefined for a node of a release that does not name them. */
  readonly ports: OpenPorts | undefined;
}

const DEFAULTS = [DEFAULT_GRPC_PORT, DEFAULT_ADMIN_PORT].map((port) => `127.0.0.1:${port}`);
const TLS_PROBE_MS = 1000;
const NOT_CONNECTED = /ECONNREFUSED|E(HOST|NET)UNREACH|ETIMEDOUT|Name resolution/;
const WHICH_PORT = `--address takes a node's --grpc-port (${DEFAULT_GRPC_PORT} in a cluster) or its --admin-port (${DEFAULT_ADMIN_PORT} on a node alone).`;

export class EntranceClient extends AdminClient {
  /** Stands for the entrance in calls, before and after it is found. */
  readonly address: string;
  private readonly candidates: readonly string[];
  private found: Promise<Entrance> | undefined;

  /** Without --address, the first of `defaults` at which something listens counts. */
  constructor(given: ValuesOf<typeof clusterOptions>, defaults = DEFAULTS) {
    const { address, user, password, tlsCert, tlsKey, tlsCa } = given;
    const hasOwnCertificate = (tlsCert ?? tlsKey) !== undefined;
    super({
      ...clusterSecretsOf(given),
      tls: hasOwnCertificate ? readTlsFiles(given, Date.now()) : undefined,
      authority: hasOwnCertificate ? undefined : readAuthority("--tls-ca", tlsCa),
      login: user === "default" && password === "" ? undefined : { user, password },
    });
    this.candidates = address === undefined ? defaults : [address];
    this.address = this.candidates[0]!;
  }

  /** Connects at its first use, because some commands turn out to need no node. */
  entrance(): Promise<Entrance> {
    this.found ??= this.find().catch((error: unknown) => {
      this.found = undefined;
      throw error;
    });
    return this.found;
  }

  override async call<Name extends keyof AdminMethods>(
    address: string,
    name: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): ResponseOf<Name> {
    const entrance = await this.entrance();
    const node = address === this.address ? entrance.address : address;
    const through = entrance.ports?.relays === true ? entrance.address : node;
    return this.callThrough(through, node, name, request, timeoutMs).catch((error: unknown) => {
      throw this.explainLogin(reasonOf(error));
    });
  }

  private async find(): Promise<Entrance> {
    const reasons: string[] = [];
    for (const address of this.candidates) {
      const answer = await this.callThrough(address, address, "listPorts", {}, ANSWER_TIMEOUT_MS).catch(
        reasonOf,
      );
      if (!(answer instanceof BasaltError)) return { address, ports: answer };
      if (answer.code === "DEADLINE_EXCEEDED")
        throw new NoAnswer(
          address,
          `it was silent for ${ANSWER_TIMEOUT_MS / 1000} s`,
          `Check the address. ${WHICH_PORT}`,
        );
      if (answer.code === "UNAUTHENTICATED") throw this.explainLogin(answer);
      if (!(answer instanceof NoAnswer)) return { address, ports: undefined };
      if (!NOT_CONNECTED.test(answer.reason)) throw await this.explainOpenPort(address, answer.reason);
      reasons.push(answer.reason);
    }
    const advice = `Check the address, and whether the node runs. ${WHICH_PORT}`;
    throw new NoAnswer(this.candidates.join(" or "), reasons[0]!, advice);
  }

  private explainLogin(error: BasaltError): BasaltError {
    const { code, message } = error;
    if (code !== "UNAUTHENTICATED") return error;
    if (message.includes(SECRET_HEADER))
      return new BasaltError(code, "The cluster secret is missing or wrong: check --cluster-secret.");
    if (this.options.login !== undefined) return error;
    return new BasaltError(code, "The node needs a password. Give --password-file, or set BASALT_PASSWORD.");
  }

  /** The port takes connections, but no calls. */
  private async explainOpenPort(address: string, reason: string): Promise<NoAnswer> {
    const usesTls = (this.options.tls ?? this.options.authority) !== undefined;
    if (await speaksTls(address)) {
      const files = "An admin port needs --tls-ca. A gRPC port also needs --tls-cert and --tls-key.";
      return new NoAnswer(address, usesTls ? reason : "that port uses TLS", `${files} ${WHICH_PORT}`);
    }
    if (usesTls)
      return new NoAnswer(address, "that port uses no TLS", "Leave out --tls-ca, --tls-cert and --tls-key.");
    return new NoAnswer(address, "that port speaks another protocol, or closes connections", WHICH_PORT);
  }
}

/** Makes only a handshake, so it need not trust the certificate. */
async function speaksTls(address: string): Promise<boolean> {
  const socket = connect({ ...endpointOf(address), rejectUnauthorized: false });
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(TLS_PROBE_MS) });
    return true;
  } catch (error) {
    return /^ERR_SSL_.*ALERT/.test(String((error as NodeJS.ErrnoException).code));
  } finally {
    // A port that wants a certificate sends its alert after the handshake.
    socket.on("error", () => undefined).destroy();
  }
}
