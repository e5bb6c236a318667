// Keys that only one client writes. It sets a key to rising numbers. After a write with an unknown outcome, the client
// goes on with a new key, because the lost write may still take effect at any later time.

interface OwnKey {
  readonly name: string;
  /** The last number whose write was acknowledged; 0 if none was. */
  acknowledged: number;
  /** The number of a write with an unknown outcome; 0 if there is none. */
  unknown: number;
}

export class OwnKeys {
  private readonly keys: OwnKey[] = [];
  private lastNumber = 0;

  constructor(private readonly client: number) {
    this.addKey();
  }

  /** The next write. `ended` must follow before the next call. */
  next(): string[] {
    return ["SET", this.current.name, String(++this.lastNumber)];
  }

  ended(outcome: "answered" | "notRun" | "unknown"): void {
    if (outcome === "answered") this.current.acknowledged = this.lastNumber;
    if (outcome !== "unknown") return;
    this.current.unknown = this.lastNumber;
    this.addKey();
  }

  /** Returns every broken promise. `read` returns the value of a key. */
  async check(read: (key: string) => Promise<string | null>): Promise<string[]> {
    const broken: string[] = [];
    for (const { name, acknowledged, unknown } of this.keys) {
      const found = Number((await read(name)) ?? 0);
      if (found === acknowledged || (unknown > 0 && found === unknown)) continue;
      const allowed = unknown > 0 ? `${acknowledged} or ${unknown}` : String(acknowledged);
      broken.push(`${name} is ${found}, but must be ${allowed}: ${found < acknowledged ? "lost" : "wrong"}`);
    }
    return broken;
  }

  private get current(): OwnKey {
    return this.keys[this.keys.length - 1]!;
  }

  private addKey(): void {
    this.keys.push({ name: `own:${this.client}:${this.keys.length}`, acknowledged: 0, unknown: 0 });
  }
}
