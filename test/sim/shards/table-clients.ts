// Calls the DynamoDB API on random nodes of a simulated cluster, as an SDK would over HTTP.
import { ACTIONS, DynamoDbApi } from "../../../src/protocols/dynamodb/index";
import type { Caller } from "../../../src/protocols/dynamodb/actions/call";
import { encodeError, encodeReply } from "../../../src/protocols/dynamodb/requests/body";
import type { Json } from "../../../src/protocols/dynamodb/requests/shapes";
import { DynamoError } from "../../../src/protocols/dynamodb/store/index";
import { assert, bytesOf } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { replyOf } from "../../unit/protocols/dynamodb/table-cluster";
import type { Reply } from "../../unit/protocols/dynamodb/table-cluster";
import type { Running } from "../cluster/faults/fault";
import type { Stage } from "../cluster/simulated-cluster";

const CALLER: Caller = { endpoint: "simulated", authorize: () => undefined };
const WAY_MS = 0.3;
/** The client gives up by then. Its request may still run. */
const TIMEOUT_MS = 2000;
const RETRY_MS = 50;

/** The request has certainly not run. */
export const NOT_RUN =
  /^(ServiceUnavailable|ThrottlingException|LimitExceededException)|cluster level|read-only shard/;
export const UNKNOWN = /^(OutcomeUnknownException|InternalServerError|Timeout)/;

export class TableClients {
  private readonly apis = new WeakMap<Running, DynamoDbApi>();

  constructor(
    private readonly world: Stage,
    private readonly random: SeededRandom,
    /** Until a recovery has ended, a shard may lack the table. */
    private readonly mayLackTable = (): boolean => false,
  ) {}

  call(action: string, request: object): Promise<Reply> {
    const { process } = this.random.pick(this.world.nodes);
    const named =
      ACTIONS.get(`DynamoDB_20120810.${action}`) ?? ACTIONS.get(`DynamoDBStreams_20120810.${action}`)!;
    return new Promise((resolve) => {
      if (process === undefined)
        return this.later(WAY_MS, () => resolve({ error: "ServiceUnavailable: no process" }));
      this.later(TIMEOUT_MS, () => resolve({ error: "Timeout" }));
      const arrive = (): void => {
        if (process.assembled.storageFailure !== undefined) return;
        this.apiOf(process).call(named, JSON.parse(JSON.stringify(request)) as Json, CALLER, (reply) => {
          const json = bytesOf(
            reply instanceof DynamoError ? encodeError(reply) : encodeReply(reply),
          ).toString();
          if (!this.mayLackTable() || !json.includes("ResourceNotFound"))
            this.later(WAY_MS, () => resolve(replyOf(json, 400)));
        });
      };
      process.life.post(WAY_MS, arrive, "clients");
    });
  }

  /** Repeats a request until it succeeds, or has the `expected` error. Any other refusal fails the run. */
  async persist(action: string, request: object, expected?: RegExp): Promise<Reply> {
    for (;;) {
      const reply = await this.call(action, request);
      const { error } = reply;
      if (error === undefined || expected?.test(error) === true) return reply;
      assert(
        NOT_RUN.test(error) || UNKNOWN.test(error),
        `${action} is not refused, but its error is ${error}`,
      );
      await this.pause(RETRY_MS);
    }
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.later(ms, resolve));
  }

  private apiOf(process: Running): DynamoDbApi {
    const api =
      this.apis.get(process) ??
      new DynamoDbApi(process.assembled.tables.scope, (error) => {
        throw error;
      });
    this.apis.set(process, api);
    return api;
  }

  private later(delayMs: number, resolve: () => void): void {
    this.world.agenda.after(delayMs, resolve);
  }
}
