// Sends JSON to an HTTP port of a node, as a user with a password.
import { request as httpRequest } from "node:http";
import type { IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { text } from "node:stream/consumers";
import { BasaltError, errorText } from "../../base/primitives/index";
import { badOption, readCertificates } from "../../base/config/index";
import type { CertificatePaths, Certificates } from "../../base/config/index";

export interface ApiClientOptions extends CertificatePaths {
  readonly endpoint: string;
  readonly user: string;
  readonly password: string;
}

interface Answer {
  readonly status: number | undefined;
  readonly reply: unknown;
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
      throw badOption("Invalid --endpoint: expected http://host:port or https://host:port.");
    this.url = new URL(endpoint);
    this.certificates = readCertificates(options);
    this.authorization = `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
  }

  /** Turns to TLS if the port asks for it. Throws BasaltError UNREACHABLE. */
  async post(path: string, headers: Readonly<Record<string, string>>, body: object): Promise<Answer> {
    const answer = await this.send(path, headers, body);
    const { error } = (answer.reply ?? {}) as { readonly error?: { readonly code?: string } };
    if (error?.code !== "TLS_REQUIRED") return answer;
    const { port, protocol } = this.url;
    this.url.protocol = "https:";
    if (protocol === "http:") this.url.port = port || "80";
    return this.send(path, headers, body);
  }

  private async send(path: string, headers: Readonly<Record<string, string>>, body: object): Promise<Answer> {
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
      const sentence = `No ${this.port} port has answered at ${url.origin}: ${errorText(error).trim()}. ${adviceFor(error, url)}`;
      throw new BasaltError("UNREACHABLE", sentence, { cause: error });
    }
  }
}

/** Returns a field of the manager's reply. Throws BasaltError REFUSED or UNREACHABLE. */
export async function askManager(
  options: ApiClientOptions,
  path: string,
  body: object,
  field: string,
): Promise<unknown> {
  const client = new ApiClient(options, "manager");
  const { status, reply } = await client.post(path, {}, body);
  const { [field]: value, error } = reply as Record<string, unknown> & { error?: { message?: string } };
  if (status === 200 && value !== undefined) return value;
  throw new BasaltError("REFUSED", error?.message ?? `${client.url.origin} is no manager. Check --endpoint.`);
}

function adviceFor(error: unknown, { protocol }: URL): string {
  const { code = "" } = error as NodeJS.ErrnoException;
  if (protocol === "http:")
    return code === "ECONNRESET" ? "If it uses TLS, begin --endpoint with https://." : "Check --endpoint.";
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return "Give --endpoint a name or address that its certificate has.";
  if (code === "ECONNRESET" || /^ERR_SSL_.*ALERT/.test(code))
    return "If it needs a client certificate, give --tls-cert and --tls-key.";
  if (/CERT|^UNABLE_TO_VERIFY/.test(code)) return "Give the authority of its certificate as --tls-ca.";
  return code === "EPROTO" ? "If it uses no TLS, begin --endpoint with http://." : "Check --endpoint.";
}
