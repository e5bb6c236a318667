// Counts the replies that a connection has written. They come in the order of the commands, so the count tells which command
// is running. Commands that were refused by another node, and are repeated, have no reply yet.
import type { ClientLoop } from "../../../src/protocols/redis/path/client-loop";
import { before } from "../hooks";

export class ReplyCount {
  value = 0;

  /** `replying` is called before each reply counts. */
  constructor(connection: ClientLoop, replying: () => void = () => undefined) {
    const { replies } = connection;
    before(replies, "answered", () => {
      replying();
      this.value++;
    });
  }
}
