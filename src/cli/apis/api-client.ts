// Sends JSON to an HTTP port of a node, as a user with a password.
import { request as httpRequest } from "node:http";
import type { IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { text } from "node:stream/consumers";
import { BasaltError, errorText } from "../../base/index";
import { readCertificates } from "../transfer/redis-address";
import type { CertificatePaths, Certificates } from "../transfer/redis-address";

export interface ApiClientOptions extends CertificatePaths {
  readonly endpoint: string;
  readonly user: string;
  readonly password: string;
}

const TIMEOUT_MS = 30_000;

export class ApiClient {
  readonly url: URL;
  private readonly certificates: Certificates;
  private readonly authorization: string;

  /** `port` names the port in errors. */
  constructor(
    options: ApiClientOptions,
    private readonly port: string,
  ) {
    const { endpoint, user, password } = options;
    if (!/^https?:\/\/[^@]+$/.test(endpoint) || !URL.canParse(endpoint))
      throw new BasaltError(
        "BAD_OPTION",
        "Invalid --endpoint: expected http://host:port or https://host:port.",
      );
    this.url = new URL(endpoint);
    this.certificates = readCertificates(options);
    this.authorization = `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
  }

  /** Throws BasaltError UNREACHABLE. */
  async post(
    path: string,
    headers: Readonly<Record<string, string>>,
    body: object,
  ): Promise<{ readonly status: number | undefined; readonly reply: unknown }> {
    const { url, authorization, certificates } = this;
    const request = url.protocol === "https:" ? httpsRequest : httpRequest;
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const options = { method: "POST", headers: { authorization, ...headers }, signal, ...certificates };
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request(new URL(path, url), options, resolve).on("error", reject).end(JSON.stringify(body));
      });
      return { status: response.statusCode, reply: JSON.parse(await text(response)) };
    } catch (error) {
      const sentence = `No ${this.port} port has answered at ${url.origin}: ${errorText(error)}. Check --endpoint.`;
      throw new BasaltError("UNREACHABLE", sentence, { cause: error });
    }
  }
}
