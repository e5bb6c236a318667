// Calls the DynamoDB port of a node, as a user with a password.
import { request as httpRequest } from "node:http";
import type { IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { text } from "node:stream/consumers";
import { BasaltError, errorText } from "../base/index";
import { readCertificates } from "./transfer/redis-address";
import type { CertificatePaths, Certificates } from "./transfer/redis-address";

export interface DynamoDbClientOptions extends CertificatePaths {
  readonly endpoint: string;
  readonly user: string;
  readonly password: string;
}

const TIMEOUT_MS = 30_000;

/** An error of the DynamoDB API. */
export class Refusal extends BasaltError {
  constructor(
    /** Such as "ValidationException". */
    readonly type: string,
    message: string,
  ) {
    super("REFUSED", message);
  }
}

export class DynamoDbClient {
  private readonly url: URL;
  private readonly certificates: Certificates;
  private readonly login: Readonly<Record<string, string>>;

  constructor(options: DynamoDbClientOptions) {
    const { endpoint, user, password } = options;
    if (!/^https?:\/\/[^@]+$/.test(endpoint) || !URL.canParse(endpoint))
      throw new BasaltError(
        "BAD_OPTION",
        "Invalid --endpoint: expected http://host:port or https://host:port.",
      );
    this.url = new URL(endpoint);
    this.certificates = readCertificates(options);
    this.login = { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}` };
  }

  /** `target` is such as "DynamoDB_20120810.PutItem". Throws BasaltError UNREACHABLE, or a `Refusal`. */
  async call<Reply>(target: string, body: object): Promise<Reply> {
    const { origin } = this.url;
    let response: IncomingMessage;
    let reply: { readonly __type?: string; readonly message?: string };
    try {
      response = await this.send(target, JSON.stringify(body));
      reply = JSON.parse(await text(response)) as typeof reply;
    } catch (error) {
      const sentence = `No DynamoDB port has answered at ${origin}: ${errorText(error)}. Check --endpoint.`;
      throw new BasaltError("UNREACHABLE", sentence, { cause: error });
    }
    if (response.statusCode === 200) return reply as Reply;
    throw new Refusal(
      reply.__type?.split("#")[1] ?? "",
      reply.message ?? `${origin} has answered with status ${response.statusCode}.`,
    );
  }

  private send(target: string, body: string): Promise<IncomingMessage> {
    const headers = { ...this.login, "content-type": "application/x-amz-json-1.0", "x-amz-target": target };
    const options = {
      method: "POST",
      headers,
      signal: AbortSignal.timeout(TIMEOUT_MS),
      ...this.certificates,
    };
    const request = this.url.protocol === "https:" ? httpsRequest : httpRequest;
    return new Promise((resolve, reject) => {
      request(this.url, options, resolve).on("error", reject).end(body);
    });
  }
}
