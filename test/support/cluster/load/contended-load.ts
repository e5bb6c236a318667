// Clients that write and read the same ten keys through all nodes. Every command is noted with its outcome, so that
// `load-check.ts` can judge the whole history.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { Reply } from "../../../../src/formats/resp/index";
import type { RedisClient } from "../../processes/redis-client";
import { newOperation } from "../../../sim/checks/history";
import type { Operation } from "../../../sim/checks/history";
import { replyText } from "../../../sim/workload/workload";
import { CommandOutcomes } from "./command-outcomes";
import type { Outcome } from "./command-outcomes";
import { CONTENDED_KEYS, contendedRequest } from "./contended-keys";
import type { Request } from "./contended-keys";
import { pause } from "../deadlines";
import { OwnKeys } from "./own-keys";
import type { ProcessCluster } from "../process-cluster";
import { RoamingClients } from "./roaming-clients";
import type { Visit } from "./roaming-clients";

const CLIENTS = 10;
const OWN_KEY_CHANCE = 0.2;
const PACE_MS = 4;

export class ContendedLoad {
  readonly operations: Operation[] = [];
  readonly ownKeys: OwnKeys[] = [];
  readonly outcomes = new CommandOutcomes();
  readonly counts = this.outcomes.counts;
  readonly unanswered = this.outcomes.unanswered;
  readonly errors = this.outcomes.errors;
  private readonly clients: RoamingClients;
  /** Counts the sending of commands and the arrival of replies. */
  private moment = 0;
  private lastValue = 0;

  /** `prefix` gives this load keys of its own. The history names them without it. */
  constructor(
    cluster: ProcessCluster,
    random: SeededRandom,
    readonly prefix = "",
    private readonly paceMs = PACE_MS,
  ) {
    for (let client = 0; client < CLIENTS; client++) this.ownKeys.push(new OwnKeys(client));
    this.clients = new RoamingClients(cluster, CLIENTS, random, (visit) => this.act(visit));
  }

  /** Stops all clients. Rejects if one of them got a reply that no node may give. */
  stop(): Promise<void> {
    return this.clients.stop();
  }

  /** Reads a key after the clients have stopped, as a part of the history. */
  async readLast(key: string, read: (key: string) => Promise<string | null>): Promise<void> {
    const process = this.clients.newNumber();
    const sent = { id: this.operations.length, process, database: 0, invoked: ++this.moment };
    const operation = newOperation({ words: ["GET", key] }, sent);
    this.operations.push(operation);
    operation.reply = (await read(key)) ?? "nil";
    operation.returned = ++this.moment;
  }

  private async act({ client, connection, number, random }: Visit): Promise<Outcome["kind"]> {
    const { kind } = random.chance(OWN_KEY_CHANCE)
      ? await this.writeOwn(connection, client)
      : await this.contend(connection, number, random);
    if (kind === "answered") await pause(random.below(2 * this.paceMs));
    return kind;
  }

  private async writeOwn(connection: RedisClient, client: number): Promise<Outcome> {
    const keys = this.ownKeys[client]!;
    const outcome = await this.send(connection, { words: keys.next() });
    keys.ended(outcome.kind);
    return outcome;
  }

  /**
   * Reads all contended keys through this connection, and closes it. Clients have left a node that does not answer, so
   * somebody must ask it when it returns.
   */
  async readAll(connection: RedisClient): Promise<void> {
    const process = this.clients.newNumber();
    await Promise.all(CONTENDED_KEYS.map((key) => this.record(connection, process, { words: ["GET", key] })));
    await connection.close();
  }

  /** Writes new keys through this connection, and closes it. No later write can hide their loss. */
  async writeOnce(connection: RedisClient, count: number): Promise<void> {
    const owners = Array.from({ length: count }, (_, at) => this.ownKeys.length + at);
    this.ownKeys.push(...owners.map((owner) => new OwnKeys(owner)));
    await Promise.all(owners.map((owner) => this.writeOwn(connection, owner)));
    await connection.close();
  }

  private contend(connection: RedisClient, process: number, random: SeededRandom): Promise<Outcome> {
    return this.record(
      connection,
      process,
      contendedRequest(random, () => `v${++this.lastValue}.`),
    );
  }

  /** Sends a command and notes it in the history. */
  private async record(connection: RedisClient, process: number, request: Request): Promise<Outcome> {
    const sent = { id: this.operations.length, process, database: 0, invoked: ++this.moment };
    const operation = newOperation(request, sent);
    this.operations.push(operation);
    const outcome = await this.send(connection, request);
    if (outcome.kind === "notRun") operation.excluded = true;
    if (outcome.kind === "answered") {
      operation.returned = ++this.moment;
      operation.reply = replyText(request, outcome.reply);
    }
    return outcome;
  }

  private send(connection: RedisClient, { words, transaction }: Request): Promise<Outcome> {
    const send = (command: readonly string[]): Promise<Reply> =>
      connection.sendWords(command.map((word, at) => (at === 1 ? this.prefix + word : word)));
    if (transaction === undefined) return this.outcomes.of(send(words));
    const commands = [["MULTI"], ...transaction.queued, words].map(send);
    return this.outcomes.of(Promise.all(commands).then((replies) => replies[replies.length - 1]!));
  }
}
