// The service that makes and restores backups. backups.proto explains it.
import type { ServiceSchema } from "../../proto/index";
import { unaryService } from "./unary-service";
import type { Handlers, PortService } from "./unary-service";

export const BACKUPS_SCHEMA = "backups.proto";
export const BACKUPS = "basalt.backups.v1.Backups";

export interface ChunkMessage {
  readonly operations: Uint8Array;
  readonly count: number;
  readonly checksum: number;
  readonly isUploaded: boolean;
}

interface Shard {
  readonly shard: number;
  readonly keys: string;
}

interface Clock {
  readonly clockMs: number;
  readonly clockCounter: number;
}

interface OfRestore {
  readonly move: number;
  readonly attempt: number;
}

interface WithChunk extends OfRestore {
  readonly chunk: ChunkMessage | null;
}

export type BackupMethods = {
  readonly beginBackup: {
    request: { readonly id: string };
    response: Clock & {
      readonly views: string;
      readonly level: number;
      readonly shards: readonly (Shard & { readonly address: string; readonly facts: Uint8Array })[];
    };
  };
  readonly readBackup: {
    request: { readonly views: string; readonly shard: number; readonly offset: number };
    response: { readonly piece: Uint8Array };
  };
  readonly endBackup: { request: { readonly views: string }; response: object };
  readonly beginRestore: {
    request: { readonly id: string; readonly level: number };
    response: OfRestore & { readonly isLoaded: boolean; readonly shards: readonly Shard[] };
  };
  readonly uploadPiece: {
    request: { readonly piece: Uint8Array; readonly offset: number };
    response: object;
  };
  readonly loadRows: {
    request: WithChunk & { readonly shard: number; readonly number: number };
    response: object;
  };
  readonly sumRows: {
    request: OfRestore & { readonly shard: number };
    response: { readonly rows: number; readonly sum: number };
  };
  readonly shareRows: { request: WithChunk; response: object };
  readonly finishRestore: {
    request: WithChunk & Clock & { readonly facts: readonly Uint8Array[] };
    response: object;
  };
};

/** The node implements this. */
export type BackupService = Handlers<BackupMethods>;

export function backupsService(schema: ServiceSchema, node: BackupService, secret: string): PortService {
  const handlers: BackupService = {
    beginBackup: (request) => node.beginBackup(request),
    readBackup: (request) => node.readBackup(request),
    endBackup: (request) => node.endBackup(request),
    beginRestore: (request) => node.beginRestore(request),
    uploadPiece: (request) => node.uploadPiece(request),
    loadRows: (request) => node.loadRows(request),
    sumRows: (request) => node.sumRows(request),
    shareRows: (request) => node.shareRows(request),
    finishRestore: (request) => node.finishRestore(request),
  };
  return unaryService<BackupMethods>(schema, BACKUPS, handlers, secret);
}
