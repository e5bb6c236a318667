// Tells the node's table of usage which keys an evaluation uses, so that eviction can spare them (../eviction/key-usage.ts).
import { keyHashOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { usageHash } from "../eviction/key-usage";
import type { KeyUsage } from "../eviction/key-usage";
import type { StoredHash } from "../hash-fields/stored-fields";
import type { SessionView } from "./view";

/** The parts of the evaluator that this uses. */
export interface UseScope {
  readonly usage: KeyUsage;
  readonly leadsSinceMs: number;
}

export class KeyUses {
  /** False while a command only inspects keys. Each evaluation begins with true. */
  areCounted = true;
  /** A command that reads a key and then writes it has used it once. */
  private lastUsed = 0;

  constructor(
    private readonly scope: UseScope,
    private readonly view: SessionView,
  ) {}

  begin(): void {
    this.lastUsed = 0;
    this.areCounted = true;
  }

  note(database: number, keyHash: number, isWrite: boolean): void {
    const hash = usageHash(database, keyHash);
    if (!this.areCounted || hash === this.lastUsed) return;
    this.lastUsed = hash;
    this.scope.usage.touch(hash, this.view.nowMs, isWrite);
  }

  /** How long a key was not used, and its counter for the LFU policies. */
  usageOf({ database, key, header }: StoredHash, nowMs: number): { idleMs: number; frequency: number } {
    const { usage, leadsSinceMs } = this.scope;
    const hash = usageHash(database, keyHashOfString(key));
    return {
      idleMs: usage.idleMs(hash, header.versionMs, nowMs, leadsSinceMs),
      frequency: usage.frequency(hash, header.versionMs, nowMs),
    };
  }

  /** Gives a key that was just put the idle time or the counter that it had elsewhere. */
  setUsage(database: number, userKey: ByteString, idleSeconds?: number, frequency?: number): void {
    this.scope.usage.set(
      usageHash(database, keyHashOfString(userKey)),
      this.view.nowMs,
      idleSeconds,
      frequency,
    );
  }

  forget(database: number, userKey: ByteString): void {
    this.scope.usage.forget(usageHash(database, keyHashOfString(userKey)));
  }
}

/** The methods for commands. They also exist for several groups. */
export type CommandUses = Pick<KeyUses, "areCounted" | "usageOf" | "setUsage">;
