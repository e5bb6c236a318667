// One client: a random sequence of its own, a connection that is opened again when it ends, and keys of its own.
import type { SeededRandom } from "../../src/base/primitives/index";
import { ReplyError } from "../../src/formats/resp/index";
import type { Coverage } from "../compat/coverage";
import type { Alarm } from "./alarm";
import type { DataPicture } from "./data-picture";
import type { CommandGenerator, GeneratedCommand, KeySpace } from "./commands/command-generator";
import type { Argument, DocumentedCommand } from "./commands/documentation";
import { NEVER_SENT } from "./commands/exceptions";
import type { Journal } from "./journal";
import { OwnKeys } from "./own-keys";
import type { Payloads, Word } from "./commands/payloads";
import type { ServerFacts } from "./server/server-facts";
import type { ServerUnderTest } from "./server/server-under-test";
import type { Suspicion } from "./suspicion";
import { preparationOf, requestOf } from "./commands/surroundings";
import { WireConnection } from "./wire-connection";
import type { Answer } from "./wire-connection";

export type CommandFilter = (command: DocumentedCommand) => boolean;

/** The objects that all clients share. */
export interface Workshop {
  readonly server: ServerUnderTest;
  readonly standby?:
    | {
        play(workshop: Workshop, isOver: () => boolean): Promise<void>;
        differencesFrom(picture: DataPicture, databases: number): Promise<string[]>;
      }
    | undefined;
  readonly facts: ServerFacts;
  readonly generator: CommandGenerator;
  readonly payloads: Payloads;
  readonly coverage: Coverage;
  readonly journal: Journal;
  readonly alarm: Alarm;
  readonly suspicion: Suspicion;
  readonly pingLimitMs: number;
}

/** How often a command is taken that burdens all clients (CLIENT KILL, CLIENT PAUSE, FLUSHALL, SAVE …). */
const DANGEROUS_CHANCE = 0.05;

export class HammerClient {
  readonly ownKeys: OwnKeys;
  /** Whether to send writes that name no keys (FLUSHALL, SWAPDB). They also change the own keys of other clients. */
  mayWipe = true;
  private connection: WireConnection | undefined;
  private opening: Promise<WireConnection> | undefined;
  private turn = 0;

  constructor(
    readonly number: number,
    readonly random: SeededRandom,
    readonly workshop: Workshop,
  ) {
    this.ownKeys = new OwnKeys(number);
  }

  /** The connection; a new one if the last has ended. */
  async connected(): Promise<WireConnection> {
    if (this.connection !== undefined && !this.connection.isClosed) return this.connection;
    // Commands of a pipeline ask at the same time and must share the new connection.
    this.opening ??= this.open();
    return this.opening;
  }

  private async open(): Promise<WireConnection> {
    try {
      this.connection = await this.openSomewhere();
      return this.connection;
    } finally {
      this.opening = undefined;
    }
  }

  /** If a node of a cluster ends, its clients try the others. */
  private async openSomewhere(): Promise<WireConnection> {
    const { server, journal } = this.workshop;
    for (;;) {
      const port = server.port(this.number);
      try {
        return await WireConnection.open(port, `client ${this.number}`, journal);
      } catch (error) {
        const { nodes } = server;
        if (nodes.length === 0 || nodes.some((node) => node.port === port)) throw error;
      }
    }
  }

  /** A random command; `isWanted` narrows the choice. */
  async generate(isWanted: CommandFilter = () => true, keySpace?: KeySpace): Promise<GeneratedCommand> {
    const { facts, generator } = this.workshop;
    for (;;) {
      const command = this.random.pick(facts.commands);
      if (NEVER_SENT[command.name] !== undefined || !isWanted(command)) continue;
      if (!this.mayWipe && command.flags.has("write") && !command.hasKeys) continue;
      if (command.categories.has("@dangerous") && !this.random.chance(DANGEROUS_CHANCE)) continue;
      return generator.write(command, this.random, await this.connected(), keySpace);
    }
  }

  /** Sends one command with its surroundings; true if it succeeded. */
  async run(generated: GeneratedCommand): Promise<boolean> {
    const { commands, at } = requestOf(generated, this.turn++);
    const { replies, isCutShort } = await this.ask(commands);
    const reply = replies[at];
    if (reply === undefined) {
      if (!isCutShort) this.workshop.alarm.raise(`${generated.command.name} was not answered.`);
      return false;
    }
    // No value is no proof that the command works: for a missing key nearly every command answers so.
    const hasFailed = reply instanceof ReplyError || reply === null;
    this.workshop.coverage.add([generated.command.name, ...generated.options], true, hasFailed);
    return !hasFailed;
  }

  /** Writes the command so that it uses this option, and runs it. */
  async tryOption(command: DocumentedCommand, option: Argument | undefined): Promise<boolean> {
    const { generator } = this.workshop;
    const sender = await this.connected();
    const generated = generator.write(command, this.random, sender, generator.sharedKeys, option);
    const preparation = preparationOf(generated);
    if (preparation.length > 0) await this.ask(preparation);
    return this.run(generated);
  }

  async ask(commands: readonly (readonly Word[])[]): Promise<Answer> {
    const connection = await this.connected();
    const { payloads, suspicion } = this.workshop;
    const release = payloads.hold(commands.flat());
    suspicion.sent(commands);
    try {
      const answer = await connection.ask(commands);
      suspicion.answered(commands);
      suspicion.judge(commands, answer);
      if (answer.isCutShort && !connection.isLeaving) suspicion.lost(commands, connection);
      return answer;
    } finally {
      release();
    }
  }

  async close(): Promise<void> {
    await this.connection?.close();
  }
}
