// Applies the changes of a source to Basalt, each exactly once. They run in transactions of up to a thousand commands. The
// last command of each transaction notes in a key how far the changes have been applied (marker.ts):
//
//   WATCH marker      sent behind the transaction before, so that it is in force when this one leaves
//   MULTI · SELECT 3 · INCR a · … · SELECT 0 · SET marker "<history> <offset> <database>" · EXEC
//
// If the outcome of a transaction is unknown, the marker tells it. A late copy of the transaction cannot run after that,
// because its WATCH has seen the marker change.
//
// Each master of a cluster has a stream of its own. Their keys are disjoint, so their changes may be mixed in any way.
//
// The marker also counts the keys and commands that Basalt has refused, so that a later run does not report success either.
// A command can fail within EXEC, and only the reply tells that. So a transaction writes "unchecked" into the marker, and the next idle moment
// removes the word. If a reply is lost with its connection or this process, the word stays.
import { BasaltError } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import { noDatabase } from "../database-map";
import { shownName } from "../../terminal/index";
import type { RedisConnection, Words } from "../redis-connection";
import { ChangeReader, cannotApply } from "./change-reader";
import type { Change, SourceCommand } from "./change-reader";
import { MARKER, checkpointIn, markerText } from "./marker";
import type { ImportCheckpoint } from "./marker";
import { Translator } from "./translator";
import type { Translation, TranslatorOptions } from "./translator";

/** These errors concern the server and not the command. */
const PASSING = new Set(["MOVED", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "OOM"]);
const GROUP_COMMANDS = 1000;
const GROUP_BYTES = 4 * 1024 * 1024;

/** A change, and the index of its stream. */
interface StreamChange extends Change {
  readonly stream: number;
}

export class StreamApplier {
  private readonly readers: readonly ChangeReader[];
  private readonly translator: Translator;
  /** The changes that are read but not applied, in groups of one transaction each. They stay until their outcome is known. */
  private readonly groups: StreamChange[][] = [];
  /** Commands in these groups that are left out. */
  private readonly refused = new WeakSet<SourceCommand>();
  private connection: RedisConnection | undefined;
  private hasLostReplies = false;
  /** The place in the marker. */
  applied: ImportCheckpoint;
  /** Includes refusals that the marker does not count yet. */
  refusals: number;
  commandsApplied = 0;

  constructor(
    place: ImportCheckpoint,
    private readonly options: Omit<TranslatorOptions, "isSharded">,
  ) {
    this.applied = place;
    this.refusals = place.refusals;
    this.readers = place.streams.map(({ offset, database }) => new ChangeReader(offset, database));
    this.translator = new Translator({ ...options, isSharded: place.streams.length > 1 });
    this.noteLostReplies(place);
  }

  /** The place in the marker, with the facts that only this process knows so far. */
  get outcome(): ImportCheckpoint {
    return { ...this.applied, refusals: this.refusals, isUnchecked: this.hasLostReplies };
  }

  /** The history of a stream has got another id, because another server has become its master. */
  rename(stream: number, history: string): void {
    const streams = this.applied.streams.map((each, at) => (at === stream ? { ...each, history } : each));
    this.applied = { ...this.applied, streams };
  }

  push(stream: number, bytes: Buffer): void {
    this.readers[stream]!.push(bytes);
  }

  /**
   * Applies the pushed commands. If the connection is lost, this throws, and has to be called again with a new one. A command
   * or transaction that is incomplete waits for more bytes. After `CopyOutdated`, the applier is of no more use.
   */
  async apply(connection: RedisConnection): Promise<void> {
    if (connection !== this.connection) {
      await this.findPlace(connection);
      this.connection = connection;
    }
    for (let isIdle = true; ; isIdle = false) {
      if (this.groups.length === 0) this.groups.push(this.nextGroup());
      const group = this.groups[0]!;
      const { refusals, isUnchecked = false } = this.applied;
      const isOutdated = refusals !== this.refusals || (isIdle && isUnchecked !== this.hasLostReplies);
      if (group.length === 0 && !isOutdated) return void this.groups.shift();
      await this.run(connection, group);
    }
  }

  /** Watches the marker, and learns from it whether the first group has been applied. */
  private async findPlace(connection: RedisConnection): Promise<void> {
    await connection.demand("SELECT", 0);
    await connection.demand("WATCH", MARKER);
    // Unlike GET, this sees transactions that wait for their commit.
    const marker = checkpointIn(await connection.demand("GETEX", MARKER, "PERSIST"));
    if (marker !== undefined && offsetsOf(marker) === offsetsOf(this.applied)) return;
    const next = this.placeAfter(this.groups[0] ?? []);
    if (marker === undefined || offsetsOf(marker) !== offsetsOf(next)) {
      throw new BasaltError(
        "MARKER_CHANGED",
        `The key ${MARKER}, which notes how far Basalt has followed Redis, was changed by somebody else.`,
      );
    }
    this.noteLostReplies(marker);
    this.finishGroup({ ...marker, streams: next.streams });
  }

  /** The reply of the transaction that has written this marker will never be read. */
  private noteLostReplies({ isUnchecked }: ImportCheckpoint): void {
    if (isUnchecked !== true || this.hasLostReplies) return;
    this.hasLostReplies = true;
    this.options.warn(
      "Warning: some changes have run, but their replies were lost, so a failure among them is not counted. Compare both sides with --check.",
    );
  }

  private nextGroup(): StreamChange[] {
    const group: StreamChange[] = [];
    let [commands, bytes] = [0, 0];
    this.readers.forEach((reader, stream) => {
      let { offset } = this.applied.streams[stream]!;
      while (commands < GROUP_COMMANDS && bytes < GROUP_BYTES) {
        const change = reader.next();
        if (change === undefined) break;
        group.push({ ...change, stream });
        commands += change.commands.length;
        bytes += change.offset - offset;
        offset = change.offset;
      }
    });
    return group;
  }

  private placeAfter(group: readonly StreamChange[]): ImportCheckpoint {
    const { applied, refusals, translator } = this;
    const streams = applied.streams.map((before, at) => {
      const { offset, database } = group.findLast(({ stream }) => stream === at) ?? before;
      return { history: before.history, offset, database };
    });
    return { ...applied, streams, refusals, defersFields: applied.defersFields || translator.defersFields };
  }

  private finishGroup(place: ImportCheckpoint): void {
    this.applied = place;
    this.groups.shift();
  }

  /** Tries the first group. If it is not applied, it has become smaller for the next attempt. */
  private async run(connection: RedisConnection, group: readonly StreamChange[]): Promise<void> {
    const requests: Words[] = [["MULTI"]];
    /** The commands of the source, by their places among the requests. */
    const commands = new Map<number, SourceCommand>();
    let [selected, sent] = [0, 0];
    const select = (database: number): void => {
      if (database !== selected) {
        selected = database;
        requests.push(["SELECT", selected]);
      }
    };
    for (const command of group.flatMap((change) => change.commands)) {
      const translation = this.translated(command);
      if (translation === undefined) continue;
      const { database } = translation;
      // A refused SELECT would not stop the commands behind it. They would run in the wrong database.
      const missing = await connection.whyNoDatabase(database);
      if (missing !== undefined) this.refuse(command, noDatabase(missing));
      if (this.refused.has(command)) continue;
      select(database);
      for (const words of translation.commands) commands.set(requests.push(words) - 1, command);
      sent++;
    }
    select(0);
    const to = { ...this.placeAfter(group), isUnchecked: this.hasLostReplies || commands.size > 0 };
    requests.push(["SET", MARKER, markerText(to)], ["EXEC"], ["WATCH", MARKER]);
    const answers = await connection.pipeline(requests);
    const [outcome, watched] = answers.splice(-2);
    if (Array.isArray(outcome)) {
      // The reply to MULTI is not among those of EXEC.
      this.commandsApplied += sent - this.refuseFailed(commands, [null, ...outcome]);
      this.finishGroup(to);
    } else if (outcome instanceof ReplyError && outcome.code === "EXECABORT") {
      const trouble = answers.find((answer) => answer instanceof ReplyError && PASSING.has(answer.code));
      if (trouble instanceof ReplyError) throw passing(trouble.message);
      // A follower queues all commands. Only EXEC reaches the leader, and brings its reason back.
      const [, reason = "", code = ""] = /because of: ((\w+) .*)/.exec(outcome.message) ?? [];
      if (PASSING.has(code)) throw passing(reason);
      if (this.refuseFailed(commands, answers) === 0) throw cannotApply(outcome.message);
    } else if (outcome instanceof ReplyError && outcome.code === "ERR" && commands.size > 0) {
      this.narrow(group, outcome.message);
    } else {
      // The marker has changed, or the outcome is unknown. A new connection will find out.
      throw passing(outcome instanceof ReplyError ? outcome.message : "the transaction was not run");
    }
    if (watched instanceof ReplyError) throw passing(watched.message);
  }

  /** Undefined if the command is refused. */
  private translated(command: SourceCommand): Translation | undefined {
    try {
      return this.translator.translate(command, Date.now());
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      this.refuse(command, error.message);
      return undefined;
    }
  }

  /** The transaction exceeds a limit, and nothing was changed. Halves the group, until the change that is to blame is alone. */
  private narrow(group: readonly StreamChange[], error: string): void {
    const half = group.length >> 1;
    if (half > 0) this.groups.splice(0, 1, group.slice(0, half), group.slice(half));
    else for (const command of group[0]!.commands) this.refuse(command, error);
  }

  /** Refuses the commands whose replies are errors, and returns their number. */
  private refuseFailed(commands: ReadonlyMap<number, SourceCommand>, replies: readonly Reply[]): number {
    const before = this.refusals;
    replies.forEach((reply, place) => {
      if (!(reply instanceof ReplyError)) return;
      const command = commands.get(place);
      if (command === undefined) throw cannotApply(reply.message);
      if (!this.translator.isHarmless(command, reply.message)) this.refuse(command, reply.message);
    });
    return this.refusals - before;
  }

  private refuse(command: SourceCommand, error: string): void {
    if (this.refused.has(command)) return;
    this.refused.add(command);
    this.refusals++;
    const shown = command.words.slice(0, 2).map(shownName).join(" ");
    this.options.warn(`Not applied in database ${command.database}: ${shown} …: ${error}`);
  }
}

function offsetsOf({ streams }: ImportCheckpoint): string {
  return streams.map(({ offset }) => offset).join();
}

function passing(reason: string): BasaltError {
  const code = reason.startsWith("OOM") ? "TARGET_FULL" : "REFUSED";
  return new BasaltError(code, `Basalt refuses the commands: ${reason}.`, { retryable: true });
}
