// The backups and restores of one node: it answers `basalt backup` and `basalt restore`, and other nodes' requests to its leaders.
import type { HlcTime } from "../../../database/kv/index";
import { BasaltError, ERA_MS, LAST_ERA, bytesOf, eraOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { isLater } from "../../../database/kv/index";
import type { Answer } from "../../peers/index";
import { VERSION_BYTES } from "../../../storage/engine/index";
import { NOT_FOUNDED, refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import type { Chunk } from "../moves/chunk";
import type { MoveScope } from "../moves/move-scope";
import type { BackupCalls, OfAttempt, RowSum } from "./backup-calls";
import { cutAllGroups } from "./backup-cut";
import type { CutOptions } from "./backup-cut";
import {
  ROWS_OF_EVERY_GROUP,
  ROWS_OF_FIRST_GROUP,
  TABLE_ROWS,
  hasPrefix,
  isKeyRow,
  rowsOf,
} from "./backup-rows";
import { PinnedBackups } from "./pinned-backups";
import { isRestoring } from "./restore-row";
import { RestoreSteps } from "./restore-steps";
import type { RestoreOptions } from "./restore-steps";
import { RestoreTarget } from "./restore-target";
import type { RenewRow } from "./restore-target";

export interface BackupsOptions extends RestoreOptions, CutOptions {
  readonly renewRow: RenewRow;
  /** Whether the node could decode a row that comes from outside. */
  readonly isReadableRow: (key: ByteString, value: ByteString) => boolean;
  /** Whether some leader refuses data, because disks are short of space. */
  readonly isShortOfSpace: () => boolean;
}

/** ../administration/table/backups.ts explains the fields of all requests and answers. */
type ChunkMessage = Omit<Chunk, "operations"> & {
  readonly operations: Uint8Array;
  readonly isUploaded: boolean;
};
type WithChunk = OfAttempt & { readonly chunk: ChunkMessage | null };
type Finish = WithChunk & { clockMs: number; clockCounter: number; facts: readonly Uint8Array[] };
type Done = Promise<Answer<object>>;

/** More than the largest row. */
const MAX_UPLOAD_BYTES = 520 * 1024 * 1024;
const SHOWN_KEY_BYTES = 16;

export class Backups {
  private readonly pinned: PinnedBackups;
  private readonly steps: RestoreSteps;
  /** The beginning of a chunk that is too large for one message. */
  private uploaded = { pieces: [] as Uint8Array[], bytes: 0 };

  constructor(private readonly options: BackupsOptions) {
    this.pinned = new PinnedBackups(options);
    this.steps = new RestoreSteps(options);
  }

  stop(): void {
    this.pinned.stop();
    this.steps.stop();
  }

  /** Serves a request to a group that this node leads. */
  answer(
    scope: MoveScope,
    name: keyof BackupCalls,
    request: never,
    body: Buffer,
  ): Promise<unknown> | undefined {
    if (name === "pin") return this.pinned.pin(scope, request);
    // A later release may ask for more.
    return new RestoreTarget(scope, this.options.renewRow)[name]?.(request, body);
  }

  async beginBackup({ id }: { id: string }) {
    const { level, storage, addressOf, logger } = this.options;
    if (isRestoring(storage)) return refused("FAILED_PRECONDITION", "The cluster is being restored.");
    const cut = await cutAllGroups(id, this.options);
    if (cut === undefined) return refused("ABORTED", this.whyNoCut());
    logger.info({ backup: id }, "a backup has begun");
    const { ms, counter } = [...cut.groups.values()]
      .map(({ clock }) => clock)
      .reduce((one, other) => (isLater(other, one) ? other : one));
    const shards = Array.from(cut.groups, ([shard, { node, keys, facts }]) => {
      return { shard, address: addressOf(node), keys: JSON.stringify(keys), facts: bytesOf(facts) };
    });
    const time = { clockMs: Math.floor(ms), clockCounter: counter };
    return { value: { views: cut.backup, level: level.current, ...time, shards } };
  }

  private whyNoCut(): string {
    const { self, sites, isConnected } = this.options;
    const closed = sites
      .filter(({ leader }) => leader !== self && !isConnected(leader))
      .map(({ group }) => group);
    if (closed.length === 0)
      return "The shards could not be stopped at one moment. Has each a leader? See: basalt nodes health";
    return (
      `A backup needs every shard, but these have no leader: ${closed.join(", ")}. Start their nodes. ` +
      "If those are lost for good, run `basalt recover`, and then take the backup."
    );
  }

  async readBackup({ views, shard, offset }: { views: string; shard: number; offset: number }) {
    const piece = await this.pinned.read(views, shard, offset);
    if (piece !== undefined) return { value: { piece, offset: 0 } };
    return refused(
      "NOT_FOUND",
      `Node ${this.options.self} has lost the view of this backup: it has restarted, or has waited for a minute.`,
    );
  }

  endBackup({ views }: { views: string }): Answer<object> {
    this.pinned.release(views);
    return { value: {} };
  }

  async beginRestore({ id, level: needed }: { id: string; level: number }) {
    const { level } = this.options;
    if (!level.isKnown) return NOT_FOUNDED;
    if (needed > level.current)
      return refused(
        "OUT_OF_RANGE",
        `The backup is from a later release. It needs level ${needed}, but the cluster has level ${level.current}.`,
      );
    if (!/^[\w-]{1,64}$/.test(id))
      return refused("INVALID_ARGUMENT", "The id of a backup has up to 64 letters, digits and dashes.");
    const begun = await this.steps.begin(id);
    if ("refusal" in begun) return begun;
    const { move, attempt, isLoaded, groups } = begun.value;
    const noView = { address: "", facts: new Uint8Array() };
    const shards = [...groups].map(([shard, keys]) => ({ shard, keys: JSON.stringify(keys), ...noView }));
    return { value: { move, attempt, isLoaded, shards } };
  }

  uploadPiece({ offset, piece }: { offset: number; piece: Uint8Array }): Answer<object> {
    if (offset === 0) this.uploaded = { pieces: [], bytes: 0 };
    if (
      !isRestoring(this.options.storage) ||
      offset !== this.uploaded.bytes ||
      offset + piece.length > MAX_UPLOAD_BYTES
    ) {
      return refused("ABORTED", "The piece does not continue a chunk of a restore.");
    }
    this.uploaded.pieces.push(piece);
    this.uploaded.bytes += piece.length;
    return { value: {} };
  }

  async loadRows(request: WithChunk & { shard: number; number: number }): Done {
    const { move, attempt, shard, number, chunk: given } = request;
    const { ask, isShortOfSpace } = this.options;
    const chunk = this.chunkOf(given, isKeyRow);
    if ("refusal" in chunk) return chunk;
    if (isShortOfSpace())
      return refused("RESOURCE_EXHAUSTED", "The disks of the cluster are short of space.");
    const { operations, count, checksum } = chunk;
    const taken = await ask(shard, "chunk", { move, attempt, number, count, checksum }, operations);
    return taken !== null && taken > number ? { value: {} } : notTaking(shard);
  }

  async sumRows({ move, attempt, shard }: OfAttempt & { shard: number }): Promise<Answer<RowSum>> {
    const sum = await this.options.ask(shard, "sum", { move, attempt });
    return sum === null ? notTaking(shard) : { value: sum };
  }

  async shareRows({ move, attempt, chunk: given }: WithChunk): Done {
    const chunk = this.chunkOf(given, (key) =>
      hasPrefix(key, [...ROWS_OF_EVERY_GROUP, ...ROWS_OF_FIRST_GROUP]),
    );
    return "refusal" in chunk ? chunk : this.steps.share({ move, attempt }, chunk);
  }

  async finishRestore({ move, attempt, clockMs, clockCounter, facts, chunk: given }: Finish): Done {
    const tables = this.chunkOf(given, (key) => key.startsWith(TABLE_ROWS));
    if ("refusal" in tables) return tables;
    if (
      clockMs >= 2 ** 48 ||
      clockCounter >= 2 ** 16 ||
      facts.some(({ length }) => length !== 0 && length !== VERSION_BYTES)
    )
      return refused("INVALID_ARGUMENT", "A time of the backup is out of range.");
    const texts = facts.map((each) => Buffer.from(each).toString("latin1"));
    const clock = this.restoredClock({ ms: clockMs, counter: clockCounter });
    return "refusal" in clock ? clock : this.steps.finish({ move, attempt }, clock, texts, tables);
  }

  /** A time that is far ahead would stop expiry here, too. So the restored data begins the next era. */
  private restoredClock(given: HlcTime): HlcTime | Refused {
    const { evaluator } = this.options;
    const isAhead = evaluator.hlc.isFarFuture(given.ms);
    const era = eraOf(given.ms) + (isAhead ? 1 : 0);
    if (era > LAST_ERA)
      return refused(
        "FAILED_PRECONDITION",
        "The time of the backup is far ahead of this cluster's. Check the clocks.",
      );
    // All other groups follow the era of group 1.
    if (evaluator.available) evaluator.hlc.observe(era * ERA_MS, 0);
    return isAhead ? { ms: era * ERA_MS, counter: 0 } : given;
  }

  /** Leaders trust the chunks of other nodes. So those from outside are checked here. */
  private chunkOf(given: ChunkMessage | null, isAllowed: (key: ByteString) => boolean): Chunk | Refused {
    if (given === null) return refused("INVALID_ARGUMENT", "The request has no chunk.");
    const { count, checksum, isUploaded } = given;
    const chunk = {
      operations: Buffer.concat(isUploaded ? this.uploaded.pieces : [given.operations]),
      count,
      checksum,
    };
    if (isUploaded) this.uploaded = { pieces: [], bytes: 0 };
    try {
      for (const { key, valueStart, end } of rowsOf(chunk)) {
        if (!isAllowed(key))
          return refused("INVALID_ARGUMENT", "The chunk has a row that does not belong into it.");
        if (!this.options.isReadableRow(key, chunk.operations.toString("latin1", valueStart, end)))
          return refused(
            "INVALID_ARGUMENT",
            `The chunk has a corrupt row, whose key begins with ${shown(key)}.`,
          );
      }
      return chunk;
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      return refused(isUploaded ? "ABORTED" : "INVALID_ARGUMENT", error.message);
    }
  }
}

function shown(key: ByteString): string {
  return `0x${Buffer.from(key.slice(0, SHOWN_KEY_BYTES), "latin1").toString("hex")}`;
}

function notTaking(shard: number): Refused {
  return refused(
    "ABORTED",
    `Shard ${shard} has no leader, or another run of \`basalt restore\` has taken over.`,
  );
}
