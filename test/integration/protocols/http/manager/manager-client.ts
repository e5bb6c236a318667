// A small client of the manager's API. This file is shared by tests and holds no test.
import { request } from "node:http";
import { text } from "node:stream/consumers";
import type { AuditEntry, Shard, Job } from "../../../../../src/client/index";
import { eventually } from "../../../../support/cluster/deadlines";

export type Entry = AuditEntry;

export interface ManagerReply<Body> {
  readonly status: number;
  readonly body: Body;
}

export class ManagerClient {
  constructor(
    readonly port: number,
    readonly authorization?: string,
  ) {}

  static async logIn(port: number, username: string, password: string): Promise<ManagerClient> {
    const { token } = await new ManagerClient(port).ok<{ token: string }>("POST", "/auth/login", {
      username,
      password,
    });
    return new ManagerClient(port, `Bearer ${token}`);
  }

  /** The same token at another node. */
  at(port: number): ManagerClient {
    return new ManagerClient(port, this.authorization);
  }

  /** A path that does not begin with /v1 or /api is relative to /api/v1. */
  call<Body = unknown>(method: string, given: string, body?: object): Promise<ManagerReply<Body>> {
    const { port, authorization } = this;
    const path = /^\/(v1|api|openapi)/.test(given) ? given : `/api/v1${given}`;
    const headers = authorization === undefined ? {} : { authorization };
    return new Promise((resolve, reject) => {
      const sent = request({ host: "127.0.0.1", port, method, path, headers }, (response) => {
        const parsed = (json: string) => (json === "" ? undefined : JSON.parse(json)) as Body;
        text(response).then((json) => resolve({ status: response.statusCode!, body: parsed(json) }), reject);
      });
      sent.on("error", reject).end(body && JSON.stringify(body));
    });
  }

  async status(method: string, path: string, body?: object): Promise<number> {
    return (await this.call(method, path, body)).status;
  }

  async ok<Body = unknown>(method: string, path: string, body?: object): Promise<Body> {
    const reply = await this.call<Body>(method, path, body);
    if (reply.status >= 300)
      throw new Error(`${method} ${path}: ${reply.status} ${JSON.stringify(reply.body)}`);
    return reply.body;
  }

  shards(): Promise<Shard[]> {
    return this.ok("GET", "/shards");
  }

  audit(query = ""): Promise<Entry[]> {
    return this.ok("GET", `/audit?${query}`);
  }

  /** Submits a job, and waits for its end. */
  async run(path: string, body?: object): Promise<Job> {
    return this.ended((await this.ok<Job>("POST", path, body)).id);
  }

  ended(id: string): Promise<Job> {
    return eventually(90_000, `job ${id} has not ended`, async () => {
      const job = await this.ok<Job>("GET", `/reshard/jobs/${id}`);
      return job.completed_at === null ? undefined : job;
    });
  }
}
