// A plain client of the router's API. It uses node:http, because fetch cannot set Host. This file is shared by tests and holds no test.
import { request } from "node:http";
import type { OutgoingHttpHeaders } from "node:http";

export interface Answer {
  readonly status: number;
  readonly shard_id?: string;
  readonly rows?: unknown[];
  readonly error?: { readonly code: string; readonly message: string };
  readonly [field: string]: unknown;
}

export function basic(user: string, password: string): OutgoingHttpHeaders {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}` };
}

export class RouterClient {
  constructor(
    readonly port: number,
    private readonly headers: OutgoingHttpHeaders = {},
    private readonly host = "127.0.0.1",
  ) {}

  with(headers: OutgoingHttpHeaders): RouterClient {
    return new RouterClient(this.port, { ...this.headers, ...headers }, this.host);
  }

  /** Without a body, it is a GET. `status` is that of HTTP. */
  call(path: string, body?: unknown, signal?: AbortSignal): Promise<Answer> {
    const { host, port, headers } = this;
    const method = body === undefined ? "GET" : "POST";
    return new Promise((resolve, reject) => {
      const sent = request({ host, port, path, method, headers, ...(signal && { signal }) }, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk)).on("error", reject);
        response.on("end", () =>
          resolve({
            ...(JSON.parse(Buffer.concat(chunks).toString()) as object),
            status: response.statusCode!,
          }),
        );
      });
      sent.on("error", reject).end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  execute(query: string, params?: readonly unknown[], rest: object = {}): Promise<Answer> {
    return this.call("/v1/execute", { query, params, ...rest });
  }

  /** The rows, or "status message". */
  async rows(query: string, params?: readonly unknown[], options?: object): Promise<unknown> {
    return briefly(await this.execute(query, params, { options }), ({ rows }) => rows);
  }

  /** The rows of each query, or "status message". */
  async transact(...queries: readonly (readonly [string, ...unknown[]])[]): Promise<unknown> {
    const body = { queries: queries.map(([query, ...params]) => ({ query, params })) };
    return briefly(await this.call("/v1/transaction", body), ({ results }) =>
      (results as Answer[]).map(({ rows }) => rows),
    );
  }
}

function briefly(answer: Answer, shown: (answer: Answer) => unknown): unknown {
  return answer.status === 200 ? shown(answer) : `${answer.status} ${answer.error?.message}`;
}
