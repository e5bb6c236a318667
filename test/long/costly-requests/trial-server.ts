// A server with a small heap, and clients of its ports that keep only the beginning of a reply.
import { once } from "node:events";
import { request } from "node:http";
import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import { encodeCommand } from "../../../src/formats/resp/index";
import { BasaltProcess } from "../../support/processes/basalt-process";
import { KvClient } from "../../support/processes/kv-client";

const HEAP_MIB = 512;
const SHOWN_BYTES = 300;
const LAST_WORD = "the end of the reply";

export type Words = readonly (string | number)[];

export interface Trial {
  readonly name: string;
  /** Builds the request, which may take a while. The result sends it, and resolves with the beginning of its reply. */
  readonly prepare: (server: TrialServer) => () => Promise<string>;
  readonly reply: RegExp;
}

export class TrialServer {
  private constructor(readonly process: BasaltProcess) {}

  static async start(directory: string): Promise<TrialServer> {
    const flags = [
      "--memory",
      "256MiB",
      ...["kv", "dynamodb", "router"].flatMap((name) => [`--${name}-port`, "0"]),
    ];
    const environment = { NODE_OPTIONS: `--max-old-space-size=${HEAP_MIB}` };
    return new TrialServer(await BasaltProcess.start({ directory, flags, environment }));
  }

  async redis(command: Buffer): Promise<string> {
    const socket = connect(this.process.redisPort, "127.0.0.1");
    socket.write(command);
    socket.write(encodeCommand(["PING", LAST_WORD]));
    let [head, tail] = ["", ""];
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      head += chunk.toString("latin1", 0, SHOWN_BYTES - head.length);
      tail = (tail + chunk.subarray(-SHOWN_BYTES).toString("latin1")).slice(-SHOWN_BYTES);
      if (tail.endsWith(`${LAST_WORD}\r\n`)) return head;
    }
    return `no reply: ${this.process.output.slice(-1000)}`;
  }

  async post(port: string, path: string, headers: Record<string, string>, body: Buffer): Promise<string> {
    const sent = request({
      host: "127.0.0.1",
      port: this.process.ports[port],
      path,
      method: "POST",
      headers,
      agent: false,
    });
    const [response] = (await once(sent.end(body), "response")) as [IncomingMessage];
    // A refusal may come before the body is sent, and ends the connection.
    sent.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "EPIPE" && error.code !== "ECONNRESET") throw error;
    });
    let head = "";
    for await (const chunk of response as AsyncIterable<Buffer>)
      head += chunk.toString("latin1", 0, SHOWN_BYTES - head.length);
    return `${response.statusCode} ${head}`;
  }
}

export function redis(name: string, words: () => Words, reply: RegExp): Trial {
  const prepare: Trial["prepare"] = (server) => {
    const command = encodeCommand(words().map(String));
    return () => server.redis(command);
  };
  return { name, prepare, reply };
}

function posted(
  name: string,
  port: string,
  path: string,
  headers: Record<string, string>,
  body: () => object | string,
  reply: RegExp,
): Trial {
  const prepare: Trial["prepare"] = (server) => {
    const given = body();
    const bytes = Buffer.from(typeof given === "string" ? given : JSON.stringify(given));
    return () => server.post(port, path, headers, bytes);
  };
  return { name, prepare, reply };
}

/** The name begins with the action. */
export function dynamoDb(name: string, body: () => object | string, reply: RegExp): Trial {
  return posted(
    name,
    "dynamodb",
    "/",
    { "x-amz-target": `DynamoDB_20120810.${name.split(" ")[0]}` },
    body,
    reply,
  );
}

export function router(
  name: string,
  body: () => object | string,
  reply: RegExp,
  path = "/v1/execute",
): Trial {
  return posted(name, "router", path, {}, body, reply);
}

/** The message is given as bytes, so it can hold what no client library would write. */
export function grpc(name: string, method: string, message: () => Buffer, reply: RegExp): Trial {
  const prepare: Trial["prepare"] = (server) => {
    const bytes = message();
    return async () => {
      const client = new KvClient(server.process.ports["kv"]!);
      return client.statusOfBytes(method, bytes).finally(() => client.close());
    };
  };
  return { name, prepare, reply };
}

/** Sends the request several times at once. Each reply must fit. */
export function atOnce(count: number, { name, prepare, reply }: Trial): Trial {
  const prepareAll: Trial["prepare"] = (server) => {
    const send = prepare(server);
    return async () => {
      const replies = await Promise.all(times(count, send));
      return replies.find((each) => !reply.test(each)) ?? replies[0]!;
    };
  };
  return { name: `${name}, ${count} at once`, prepare: prepareAll, reply };
}

export function times<Each>(count: number, make: (at: number) => Each): Each[] {
  return Array.from({ length: count }, (_, at) => make(at));
}
