// Asks a server one thing at a time, for example INFO. Not meant for a load that saturates it.
import { on, once } from "node:events";
import { request as httpRequest } from "node:http";
import type { IncomingMessage, RequestOptions } from "node:http";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { BasaltError } from "../../src/base/primitives/index";
import { ReplyError, ReplyParser, encodeCommand } from "../../src/formats/resp/index";
import type { Reply } from "../../src/formats/resp/index";

const ANSWER_LIMIT_MS = 60_000;

/** Sends JSON to 127.0.0.1, and returns the reply. Throws unless its status is 200. */
export async function post(options: RequestOptions, body: object): Promise<string> {
  const sent = httpRequest({ ...options, host: "127.0.0.1", method: "POST" });
  const [response] = (await once(sent.end(JSON.stringify(body)), "response")) as [IncomingMessage];
  const reply = await textOf(response);
  if (response.statusCode !== 200) throw new BasaltError("WRONG_REPLY", `A request has failed: ${reply}`);
  return reply;
}

/** Opens a connection for some questions. */
export async function asking<T>(port: number, ask: (questions: Questions) => Promise<T>): Promise<T> {
  const questions = await Questions.connect(port);
  return ask(questions).finally(() => questions.close());
}

export class Questions {
  private readonly parser = new ReplyParser();

  private constructor(private readonly socket: Socket) {}

  static async connect(port: number): Promise<Questions> {
    const socket = connect({ host: "127.0.0.1", port, noDelay: true });
    await once(socket, "connect");
    return new Questions(socket);
  }

  /** Returns the reply to a command. Throws if it is an error reply. */
  async ask(...words: readonly string[]): Promise<Reply> {
    const [reply] = await this.askAll([words]);
    return reply as Reply;
  }

  /** The same for a pipeline, which leaves in one write. */
  async askAll(commands: readonly (readonly string[])[]): Promise<Reply[]> {
    this.socket.write(Buffer.concat(commands.map((words) => encodeCommand(words))));
    const replies: Reply[] = [];
    // Unlike `once`, this misses no chunk that follows another one in the same turn.
    for await (const [chunk] of on(this.socket, "data", { signal: AbortSignal.timeout(ANSWER_LIMIT_MS) })) {
      this.parser.push(chunk as Buffer);
      for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
        if (reply instanceof ReplyError)
          throw new BasaltError(
            "ERROR_REPLY",
            `${commands[replies.length]![0]} was answered with ${reply.message}.`,
          );
        replies.push(reply);
      }
      if (replies.length === commands.length) break;
    }
    return replies;
  }

  /** The fields of an INFO section by name. */
  async info(section: string): Promise<ReadonlyMap<string, string>> {
    const text = await this.ask("INFO", section);
    if (typeof text !== "string") throw new BasaltError("BAD_REPLY", "INFO was not answered with a text.");
    const lines = text.split("\r\n").filter((line) => line.includes(":") && !line.startsWith("#"));
    return new Map(
      lines.map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1)]),
    );
  }

  close(): void {
    this.socket.destroy();
  }
}
