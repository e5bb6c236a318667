// A blocking pop whose keys lie in several groups, such as a worker's BRPOP on several queues. It asks the groups which key has data, and then runs
// for that key alone, as an ordinary write (transactions/coordinator/pop-questions.ts).
//
// The groups answer at different moments. So before the client hears that it has waited in vain, a transaction runs the command once, and proves that.
import { Level, reached } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { FoundKey, PopQuestions } from "../../../../database/transactions/index";
import type { KeyWait } from "../../blocking/key-wait";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import type { DataWaits } from "../execution/data-waits";
import type { Routes } from "../execution/execution";
import { enter } from "../routing/sites";

export class SpanningPop {
  /** The command has its reply, or its client has left. */
  isOver = false;
  private readonly questions: PopQuestions;

  /** Undefined if the command needs a transaction. */
  static of(
    client: Client,
    life: CommandLife,
    waits: DataWaits,
    routes: Routes,
    command: Command,
  ): SpanningPop | undefined {
    const wait =
      client.server.level.current < Level.carriedCommands ? undefined : command.popWaitOf(client.args);
    return wait && new SpanningPop(client, life, waits, routes, command, wait);
  }

  private constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly waits: DataWaits,
    private readonly routes: Routes,
    private readonly command: Command,
    wait: KeyWait,
  ) {
    this.questions = client.server.coordinator!.popQuestions({ ...wait, database: client.database });
    waits.blockedBy(command, wait);
    client.runsAgain = true;
    const { endWait } = client;
    client.endWait = () => {
      this.isOver = true;
      client.missedKey = undefined;
      this.questions.leave();
      endWait!();
    };
  }

  /** Returns false if the wait has ended, so that the transaction is due. */
  run(): boolean {
    const { client, questions } = this;
    client.missedKey = undefined;
    client.readyKey = undefined;
    questions.leave();
    if (this.waits.blocked!.hasEnded) return false;
    let found: FoundKey;
    const find = (resume: () => void): void =>
      questions.find(client.hasWaited, (given) => {
        found = given;
        resume();
      });
    this.life.wait("transaction", find, () => this.goOn(found));
    return true;
  }

  private goOn(found: FoundKey): void {
    const { client, command, questions, routes, waits } = this;
    if ("silentGroup" in found) {
      enter(client, client.placement.all.find(({ group }) => group === found.silentGroup) ?? client.site);
      return routes.awaitLeader(command);
    }
    if (found.readyKey !== undefined || waits.blocked!.hasEnded) {
      this.choose(found.readyKey);
      return routes.again(command);
    }
    reached("a pop waits in several groups");
    client.hasWaited = true;
    waits.ask(command, (answered) => {
      questions.await((readyKey) => {
        this.choose(readyKey);
        answered(readyKey);
      });
      return () => questions.leave();
    });
  }

  /** The command's next try goes to the group of this key. */
  private choose(readyKey: ByteString | undefined): void {
    const { client } = this;
    client.readyKey = readyKey;
    if (readyKey === undefined) return;
    client.missedKey = () => {
      reached("another client takes the element of a pop over several groups");
      client.missedKey = undefined;
      client.readyKey = undefined;
      this.routes.again(this.command);
    };
  }
}
