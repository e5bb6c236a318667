// A standby of the hammered server. It gets random commands, too, and is killed under them. When the server rests, both must have the same data.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "../../src/base/primitives/index";
import { ReplyError } from "../../src/formats/resp/index";
import { basalt } from "../support/processes/archive-commands";
import { temporaryDirectory } from "../support/processes/basalt-process";
import type { BasaltProcess } from "../support/processes/basalt-process";
import { RedisClient } from "../support/processes/redis-client";
import { caughtUp, startStandby } from "../support/processes/standbys";
import type { Alarm } from "./alarm";
import { standsAlone } from "./commands/surroundings";
import { differences, takePicture } from "./data-picture";
import type { DataPicture } from "./data-picture";
import type { Workshop } from "./hammer-client";
import { shortened } from "./journal";
import { WireConnection } from "./wire-connection";

const CLOSED = ["kv", "dynamodb", "router", "manager", "manager-metrics"].flatMap((name) => [
  `--${name}-port`,
  "off",
]);
const CLIENTS = 3;
const BETWEEN_KILLS_MS = 4000;
const CATCH_UP_MS = 120_000;
const OUTPUT_SHOWN = 4000;

export class HammeredStandby {
  private readonly directory = temporaryDirectory("hammer-standby");
  private readonly archive = join(this.directory.path, "archive");
  private process: BasaltProcess | undefined;

  constructor(
    private readonly random: SeededRandom,
    private readonly alarm: Alarm,
  ) {}

  /** `address` is that of the server's administration. */
  async begin(address: string): Promise<void> {
    const output = await basalt("archive", "start", this.archive, "--keep", "2m", "--address", address);
    if (!output.startsWith("0 ")) throw new Error(output);
    await this.start();
  }

  /** Sends commands and kills the standby until `isOver`. */
  async play(workshop: Workshop, isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      const { process } = this;
      const playing = Array.from({ length: CLIENTS }, () => this.send(workshop, process!));
      await sleep(this.random.below(BETWEEN_KILLS_MS));
      await this.kill();
      await Promise.all(playing);
      await this.start();
    }
  }

  /** The server's keys must not expire, and nobody may write. */
  async differencesFrom(picture: DataPicture, databases: number): Promise<string[]> {
    await caughtUp(this.process!, CATCH_UP_MS);
    const client = await RedisClient.connect(this.process!.redisPort);
    return differences(picture, await takePicture(client, databases).finally(() => client.close()));
  }

  async remove(): Promise<void> {
    await this.kill();
    this.directory.remove();
  }

  private async start(): Promise<void> {
    const started = await startStandby(this.archive, {
      directory: join(this.directory.path, "data"),
      flags: CLOSED,
    });
    this.process = started;
    void started.exited.then(() => {
      if (this.process === started)
        this.alarm.raise(`The standby ended by itself:\n${started.output.slice(-OUTPUT_SHOWN)}`);
    });
  }

  private async kill(): Promise<void> {
    const { process } = this;
    this.process = undefined;
    await process?.kill();
  }

  /** Only commands on data, because others would change the connection. */
  private async send({ facts, generator, journal }: Workshop, process: BasaltProcess): Promise<void> {
    const random = this.random.fork();
    const commands = facts.commands.filter(
      ({ flags }) => (flags.has("readonly") || flags.has("write")) && !flags.has("blocking"),
    );
    const connection = await WireConnection.open(process.redisPort, "standby", journal).catch(
      (error: unknown) => {
        if (this.process === process) throw error;
      },
    );
    while (connection !== undefined && this.process === process) {
      const written = generator.write(
        random.pick(commands),
        random,
        { id: "1", address: "" },
        generator.sharedKeys.light,
      );
      if (!standsAlone(written)) continue;
      const { replies, isCutShort } = await connection.ask([written.words]);
      if (isCutShort) break;
      const error = replies[0] instanceof ReplyError ? replies[0].message : "";
      const isWrong = written.command.flags.has("write")
        ? error === ""
        : /^(READONLY|TRYAGAIN|UNKNOWN) (?!The index)/.test(error);
      if (isWrong)
        this.alarm.raise(`The standby answers ${error || "without an error"}: ${shortened(written.words)}`);
    }
    await connection?.close();
  }
}
