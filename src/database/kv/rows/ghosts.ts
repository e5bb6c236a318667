// Remembers which keys were read from storage lately, without their values.
//
// A row joins the hot rows when it is read from storage a second time. So a scan over many keys, each read once, does
// not push the hot rows out.
//
// Each slot holds the hash of the last key that fell on it. Newer keys thus overwrite older ones, and nothing has to be
// aged. Two keys with the same hash are taken for one, which only makes a row hot too early.
const MIN_SLOTS = 1024;
const MAX_SLOTS = 2 ** 22;

export class Ghosts {
  private slots = new Int32Array(0);

  /** Makes room for about as many keys as there are hot rows. Never shrinks. */
  resize(rows: number): void {
    let wanted = Math.max(MIN_SLOTS, this.slots.length);
    while (wanted < rows && wanted < MAX_SLOTS) wanted *= 2;
    if (wanted === this.slots.length) return;
    const grown = new Int32Array(wanted);
    for (const hash of this.slots) grown[hash & (wanted - 1)] = hash;
    this.slots = grown;
  }

  /** Whether the key was noted lately. If so, it is forgotten. Otherwise it is noted. */
  recalls(hash: number): boolean {
    const { slots } = this;
    const slot = hash & (slots.length - 1);
    const isKnown = slots[slot] === hash;
    slots[slot] = isKnown ? 0 : hash;
    return isKnown;
  }
}
