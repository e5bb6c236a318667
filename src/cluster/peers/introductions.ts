// Introductions: single calls between nodes that do not belong to the same cluster yet. `Meet` founds a cluster, `Join`
// adds a node to one.
import { Client, status as Status } from "@grpc/grpc-js";
import type { ServerUnaryCall, ServiceError, sendUnaryData } from "@grpc/grpc-js";
import { BasaltError, errorText } from "../../base/primitives/index";
import { decodeIntroduction, encodeIntroduction } from "../messages/index";
import type { IntroductionMessage } from "../messages/index";
import type { ClusterSecrets } from "./admin/cluster-secret";
import { SECRETS_DIFFER, whyStranger } from "./connecting/handshake";
import type { Identity } from "./connecting/handshake";
import { CLIENT_OPTIONS, PEER_SERVICE, passBytes } from "./transport/peer-service";
import { channelCredentials } from "./transport/tls";
import type { TlsFiles } from "../../base/config/index";

/** An introduction without the fields that this room adds. */
export type Introduction = Omit<IntroductionMessage, "formatVersion" | "secret">;
export type IntroductionPurpose = "meet" | "join";
export type Introduced = (introduction: Introduction, purpose: IntroductionPurpose) => Promise<Introduction>;

/** Codes of errors that cross the network, and their gRPC status. All others become FAILED_PRECONDITION. */
const STATUS_OF: Readonly<Record<string, Status>> = {
  /** The cluster has removed this node. */
  NODE_REMOVED: Status.NOT_FOUND,
  /** The cluster has no leader, or cannot answer now for another reason. Ask again. */
  NO_LEADER: Status.ABORTED,
  /** The groups are removing a node that has asked for it. Ask again. */
  STILL_LEAVING: Status.OUT_OF_RANGE,
  /** Another copy of this node's directory has taken its place. */
  OLD_COPY: Status.DATA_LOSS,
  /** Another process is connected with this node's id. */
  NODE_TAKEN: Status.ALREADY_EXISTS,
};

/** A joining node waits until a majority has agreed. */
const TIMEOUT_MS = { meet: 2000, join: 30_000 } as const;

/** Introduces this node to the one at `address`. Rejects with a BasaltError, whose message is the reason. */
export function introduce(
  address: string,
  purpose: IntroductionPurpose,
  introduction: Introduction,
  { secret, previousSecret, tls }: ClusterSecrets & { readonly tls: TlsFiles | undefined },
): Promise<Introduction> {
  return send(address, purpose, { ...introduction, secret }, tls).catch((error: unknown) => {
    if (previousSecret === undefined || errorText(error) !== SECRETS_DIFFER) throw error;
    return send(address, purpose, { ...introduction, secret: previousSecret }, tls);
  });
}

function send(
  address: string,
  purpose: IntroductionPurpose,
  introduction: Omit<IntroductionMessage, "formatVersion">,
  tls: TlsFiles | undefined,
): Promise<Introduction> {
  const client = new Client(address, channelCredentials(tls), CLIENT_OPTIONS);
  const request = encodeIntroduction(introduction);
  const options = { deadline: Date.now() + TIMEOUT_MS[purpose] };
  return new Promise((resolve, reject) => {
    const done = (error: ServiceError | null, answer?: Buffer): void => {
      client.close();
      if (error !== null) return reject(refusalOf(error, address));
      try {
        resolve(decodeIntroduction(answer ?? Buffer.alloc(0)));
      } catch (cause) {
        reject(
          new BasaltError("BAD_INTRODUCTION", `${address} did not answer like a Basalt node.`, { cause }),
        );
      }
    };
    client.makeUnaryRequest(PEER_SERVICE[purpose].path, passBytes, passBytes, request, options, done);
  });
}

function refusalOf(error: ServiceError, address: string): BasaltError {
  const { details } = error;
  const code = Object.keys(STATUS_OF).find((each) => STATUS_OF[each] === error.code);
  if (code !== undefined) return new BasaltError(code, details, { cause: error });
  if (error.code === Status.FAILED_PRECONDITION) {
    return new BasaltError("INTRODUCTION_REFUSED", details, { cause: error });
  }
  return new BasaltError("NODE_UNREACHABLE", `${address} does not answer: ${details}.`, { cause: error });
}

/** The handler of both calls on the gRPC server. `admit` gets the address of each caller that knows the secret. */
export function introductionHandler(
  purpose: IntroductionPurpose,
  identity: Identity,
  introduced: Introduced,
  admit: (caller: string) => void,
) {
  return (call: ServerUnaryCall<Buffer, Buffer>, answer: sendUnaryData<Buffer>): void => {
    const reply = async (): Promise<Buffer> => {
      const introduction = decodeIntroduction(call.request);
      const stranger = whyStranger(introduction, identity);
      if (stranger !== undefined) throw new BasaltError("INTRODUCTION_REFUSED", stranger);
      admit(call.getPeer());
      return encodeIntroduction({
        ...(await introduced(introduction, purpose)),
        secret: introduction.secret,
      });
    };
    void reply().then(
      (bytes) => answer(null, bytes),
      (error: unknown) => {
        const code = error instanceof BasaltError ? STATUS_OF[error.code] : undefined;
        answer({ code: code ?? Status.FAILED_PRECONDITION, details: errorText(error) });
      },
    );
  };
}
