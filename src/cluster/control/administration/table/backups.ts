// The operations behind `basalt backup` and `basalt restore`. ABORTED means: try again.
// ../../backups/README.md explains the steps and the formats.
import { Message, field, repeated } from "../message";
import { operation, service } from "../operation";

const DONE = new Message("Done", {});
/** The answer of `beginRestore`. It names the restore in later calls. */
const ATTEMPT = { move: field(1, "uint64"), attempt: field(2, "uint64") };

const SHARD = new Message("Shard", {
  shard: field(1, "uint32"),
  keys: field(2, "string", "Its slots and ordered keys, as in the manifest."),
  address: field(3, "string", "Only in a backup: the node that keeps its view."),
  facts: field(4, "bytes", "Only in a backup: its state that belongs to no key."),
});

const PIECE = new Message("Piece", {
  piece: field(1, "bytes", "Empty at the end of a file."),
  offset: field(2, "uint64", "Only in an upload."),
});

const CHUNK = new Message("Chunk", {
  operations: field(1, "bytes"),
  count: field(2, "uint32"),
  checksum: field(3, "uint32"),
  isUploaded: field(4, "bool", "The operations exceed a message, so UploadPiece has just sent them."),
});

export const BACKUPS = service("backups.proto", "basalt.backups.v1.Backups", {
  /** Pins all shards at one moment. Any node does this. */
  beginBackup: operation({
    input: { id: field(1, "string", "Any text that no other backup has.") },
    output: new Message("BegunBackup", {
      views: field(1, "string", "Names the views in later calls."),
      level: field(2, "uint32"),
      clockMs: field(3, "uint64", "The highest clock of all shards."),
      clockCounter: field(4, "uint32"),
      shards: repeated(5, SHARD),
    }),
    audit: () => ["backup.begin"],
    runsOnStandby: true,
    run: ({ backups }, request) => backups.beginBackup(request),
  }),
  /** Ask the node that keeps the shard's view. It releases its views after a minute without a read. */
  readBackup: operation({
    input: {
      views: field(1, "string"),
      shard: field(2, "uint32", "0 stands for the rows that belong to no key, on the node of shard 1."),
      offset: field(3, "uint64", "The number of bytes read so far."),
    },
    output: PIECE,
    run: ({ backups }, request) => backups.readBackup(request),
  }),
  endBackup: operation({
    input: { views: field(1, "string") },
    output: DONE,
    run: ({ backups }, request) => backups.endBackup(request),
  }),

  // Ask the leader of group 1. `beginRestore` closes an empty cluster, and `finishRestore` opens it.
  beginRestore: operation({
    input: { id: field(1, "string"), level: field(2, "uint32") },
    output: new Message("BegunRestore", {
      ...ATTEMPT,
      isLoaded: field(3, "bool", "An earlier run has loaded this backup. Only FinishRestore is left."),
      shards: repeated(4, SHARD),
    }),
    audit: () => ["backup.begin_restore"],
    run: ({ backups }, request) => backups.beginRestore(request),
  }),
  uploadPiece: operation({
    input: PIECE,
    output: DONE,
    run: ({ backups }, request) => backups.uploadPiece(request),
  }),
  loadRows: operation({
    input: {
      ...ATTEMPT,
      shard: field(3, "uint32"),
      number: field(4, "uint64", "The chunks of each shard are numbered from 0."),
      chunk: field(5, CHUNK),
    },
    output: DONE,
    run: ({ backups }, request) => backups.loadRows(request),
  }),
  sumRows: operation({
    input: { ...ATTEMPT, shard: field(3, "uint32") },
    output: new Message("RowSum", { rows: field(1, "uint64"), sum: field(2, "uint64") }),
    run: ({ backups }, request) => backups.sumRows(request),
  }),
  shareRows: operation({
    input: { ...ATTEMPT, chunk: field(3, CHUNK, "Users, settings, access keys, functions and scripts.") },
    output: DONE,
    run: ({ backups }, request) => backups.shareRows(request),
  }),
  finishRestore: operation({
    input: {
      ...ATTEMPT,
      clockMs: field(3, "uint64"),
      clockCounter: field(4, "uint32"),
      facts: repeated(5, "bytes"),
      chunk: field(6, CHUNK, "The definitions of tables."),
    },
    output: DONE,
    audit: () => ["backup.finish_restore"],
    run: ({ backups }, request) => backups.finishRestore(request),
  }),
});
