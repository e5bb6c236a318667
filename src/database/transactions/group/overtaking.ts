// Finds transactions that prepare between the request for a pinned view and its snapshot. The view does not wait for them, so it may lack
// their effects and yet show later writes:
//
//   MGET a b asks for a view
//                MSET a 1 x 1 → OK      in this group it is only prepared
//                SET b 1 → OK           applied
//   the snapshot has the old a and the new b, which were never current together
//
// A read of one key is safe: it has simply happened before the transaction.
import type { ByteString } from "../../../base/primitives/index";
import type { KeyLock, KeyLocks } from "../../kv/index";

export class Overtaking {
  /** A transaction has locked one of the keys for writing. */
  hasHappened = false;

  constructor(
    private readonly locks: KeyLocks,
    private readonly isRead: (userKey: ByteString) => boolean,
  ) {
    locks.listeners.add(this.locked);
  }

  /** A lock of all keys does no harm, because no later write can pass it. */
  private readonly locked = ({ request }: KeyLock): void => {
    this.hasHappened ||= request.keys.some(({ isWritten, userKey }) => isWritten && this.isRead(userKey));
  };

  /** The snapshot was taken, or never will be. */
  end(): void {
    this.locks.listeners.delete(this.locked);
  }
}
