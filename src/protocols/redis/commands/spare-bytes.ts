// A buffer that commands of one kind use in turn. A new one for each command would cost more than the command, in page faults.

export class SpareBytes {
  private spare: Buffer | undefined;

  constructor(private readonly size: number) {}

  /** Its bytes are undefined. While another command has the spare buffer, this is a new one. */
  take(): Buffer {
    const bytes = this.spare ?? Buffer.allocUnsafeSlow(this.size);
    this.spare = undefined;
    return bytes;
  }

  /** A command that ends early need not call this. */
  give(bytes: Buffer): void {
    this.spare = bytes;
  }
}
