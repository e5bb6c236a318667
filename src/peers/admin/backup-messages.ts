// The messages of backups.proto as types. The schema explains the fields.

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
