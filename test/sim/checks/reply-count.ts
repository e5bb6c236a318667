// Counts the replies that a connection has written. They come in the order of the commands, so the count tells which command
// is running. Commands that were refused by another node, and are repeated, have no reply yet.
import type { Connection } from "../../../src/adapters/redis/connection/connection";

export class ReplyCount {
  value = 0;

  /** `replying` is called before each reply counts. */
  constructor(connection: Connection, replying: () => void = () => undefined) {
    const { replies } = connection;
    const answered = replies.answered.bind(replies);
    replies.answered = (...details): void => {
      replying();
      this.value++;
      answered(...details);
    };
    // The replies to a quiet connection pass by its stream.
    const beginForwarding = connection.beginForwarding.bind(connection);
    connection.beginForwarding = (): void => {
      beginForwarding();
      const quiet = connection["quiet"]!;
      const replyToSocket = quiet["replyToSocket"].bind(quiet);
      quiet["replyToSocket"] = (...reply): void => {
        replying();
        this.value++;
        replyToSocket(...reply);
      };
    };
  }
}
