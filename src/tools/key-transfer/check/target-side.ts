// The target's side of a comparison, and the list of differences. It only reads.
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import { noDatabase } from "../database-map";
import { libraryName } from "../key-loader";
import type { TargetOptions } from "../key-loader";
import { KeyFetcher } from "../key-scan";
import type { FetchedKey, SeriesForms } from "../key-scan";
import { count, duration, shownName } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import type { RedisAddress } from "../redis-address";
import { connectToLeader } from "../redis-connection";
import type { RedisConnection } from "../redis-connection";
import type { Direction } from "./direction";

export class TargetSide {
  private readonly comparedLibraries = new Set<ByteString>();
  private keys = 0;
  private differences = 0;

  private constructor(
    readonly options: TargetOptions,
    readonly direction: Direction,
    private readonly progress: ProgressLine,
    private readonly connection: RedisConnection,
    private readonly fetcher: KeyFetcher,
    /** A transfer is following the source, so the target may lag. */
    readonly isFollowing: boolean,
  ) {}

  static async open(
    options: TargetOptions,
    direction: Direction,
    progress: ProgressLine,
  ): Promise<TargetSide> {
    const connection = await connectToLeader(options.address, ["EXISTS", direction.marker]);
    try {
      const isFollowing = (await connection.demand("EXISTS", direction.marker)) === 1;
      const fetcher = await KeyFetcher.open(connection.address);
      progress.postpone();
      return new TargetSide(options, direction, progress, connection, fetcher, isFollowing);
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  get hasExactTimes(): boolean {
    return this.fetcher.hasExactTimes;
  }

  get address(): RedisAddress {
    return this.connection.address;
  }

  /** The target's values of these keys of the source. */
  async *fetch(
    database: number,
    names: readonly ByteString[],
    forms?: SeriesForms,
  ): AsyncGenerator<FetchedKey, void, void> {
    const target = this.options.databases.targetOf(database);
    const missing = await this.connection.whyNoDatabase(target);
    if (missing === undefined) yield* this.fetcher.fetch(target, names, forms);
    else yield* names.map(() => new ReplyError(noDatabase(missing)));
  }

  async compareLibraries(codes: readonly ByteString[]): Promise<void> {
    const own = codes.length === 0 ? [] : await this.fetcher.libraries();
    for (const code of codes) {
      if (this.comparedLibraries.has(code) || (Array.isArray(own) && own.includes(code))) continue;
      this.comparedLibraries.add(code);
      const reason = own instanceof ReplyError ? `answers: ${own.message}` : "lacks it, or has other code";
      this.list(0, libraryName(code), `${this.direction.target} ${reason}`);
    }
  }

  counted(keys: number): void {
    this.keys += keys;
    this.progress.show(
      undefined,
      () => `${count(this.keys)} keys compared, ${count(this.differences)} differ`,
    );
  }

  list(database: number, name: ByteString, difference: string): void {
    this.differences++;
    this.progress.say(`Differs: ${shownName(name)} in database ${database}: ${difference}`);
  }

  /** Prints the result. Returns whether there was no difference. */
  finish(): boolean {
    const { differences, keys, progress } = this;
    const result =
      differences <= 1
        ? `There is ${differences || "no"} difference.`
        : `There are ${count(differences)} differences.`;
    progress.say(
      `${keys === 1 ? "1 key is" : `${count(keys)} keys are`} compared, after ${duration(progress.seconds)}. ${result}`,
    );
    return differences === 0;
  }

  close(): void {
    this.connection.close();
    this.fetcher.close();
  }
}
