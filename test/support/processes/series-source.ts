// Stands in for a Redis with its module for time series, which no package has. It answers as Redis's manual says.
//
// A Basalt holds the data and runs the commands. In front of it, this server hides each serialized series behind the name of Redis's module,
// and serves replicas: they get a dump, and then every command that has gone through `write`.
import { createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import {
  Crc64,
  PAYLOAD_END_BYTES,
  RdbOutput,
  RdbType,
  WRITTEN_VERSION,
  beginModuleString,
  fileEnd,
  fileHead,
  keyHead,
  payloadOf,
  sectionHead,
  writeModuleValue,
} from "../../../src/formats/rdb/index";
import { CommandParser, ParseStatus, ReplyError, encodeCommand } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import { RedisConnection, allKeys, redisAddress } from "../../../src/tools/key-transfer/index";
import type { RedisAddress } from "../../../src/tools/key-transfer/index";
import { formOfSeries } from "../../../src/tools/key-transfer/series/series-type";

const HISTORY = "a".repeat(40);

export const OPAQUE_SERIES = ((): Buffer => {
  const output = new RdbOutput(false);
  output.byte(RdbType.module);
  Array.from(
    writeModuleValue(output, { name: "TSDB-TYPE", version: 8 }, function* () {
      beginModuleString(output, 6);
      yield output.raw("opaque");
    }),
  );
  return payloadOf([output.take()], WRITTEN_VERSION).payload;
})();

export class SeriesSource {
  private readonly server = createServer((socket) => void this.serve(socket));
  private readonly sockets = new Set<Socket>();
  private readonly replicas = new Set<Socket>();
  private readonly address: RedisAddress;
  private writer!: RedisConnection;
  private changes = Buffer.alloc(0);
  private database = "0";
  /** Writes and dumps take turns. */
  private turn: Promise<unknown> = Promise.resolve();
  /** The samples that TS.RANGE has returned. */
  samplesRead = 0;
  /** May replace the reply to a command, or change the data before it runs. */
  intercept: (words: readonly string[]) => Promise<Reply | undefined> | Reply | undefined = () => undefined;

  constructor(backendPort: number) {
    this.address = redisAddress(`127.0.0.1:${backendPort}`);
  }

  /** Returns its URL. */
  async open(): Promise<string> {
    this.writer = await RedisConnection.open(this.address);
    await new Promise<void>((resolve) => void this.server.listen(0, "127.0.0.1", resolve));
    return `redis://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Runs commands, and passes those with an effect to the replicas. A text is split at its spaces. */
  write(...commands: readonly (string | readonly string[])[]): Promise<Reply[]> {
    const all = commands.map((words) => (typeof words === "string" ? words.split(" ") : words));
    return this.inTurn(async () => {
      const replies = await this.writer.pipeline(all);
      const done = all.filter(
        ([name], at) =>
          !(replies[at] instanceof ReplyError) && (replies[at] !== 0 || name!.startsWith("TS.")),
      );
      this.replicate(["SELECT", this.database], ...done);
      this.database = done.findLast(([name]) => name === "SELECT")?.[1] ?? this.database;
      return replies;
    });
  }

  replicate(...commands: readonly (readonly (string | Buffer)[])[]): void {
    const bytes = Buffer.concat(commands.map((words) => encodeCommand(words)));
    this.changes = Buffer.concat([this.changes, bytes]);
    for (const replica of this.replicas) replica.write(bytes);
  }

  cut(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  close(): void {
    this.cut();
    this.writer.close();
    this.server.close();
  }

  async dump(): Promise<Buffer> {
    const output = new RdbOutput(false);
    fileHead(output, []);
    for await (const key of allKeys(this.address, { refuse: ({ error }) => expect(error).toBeUndefined() })) {
      sectionHead(output, key.database, 0, 0);
      keyHead(output, key.type, key.name, key.expiryMs);
      output.rawBytes(hidden(key.payload).subarray(1, -PAYLOAD_END_BYTES));
    }
    const body = output.take();
    return Buffer.concat([body, fileEnd(new Crc64().add(body))]);
  }

  private inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.turn.then(work);
    this.turn = result.catch(() => undefined);
    return result;
  }

  private async serve(socket: Socket): Promise<void> {
    this.sockets.add(socket.on("error", () => undefined).setNoDelay(true));
    const backend = await RedisConnection.open(this.address, { buffers: true });
    const parser = new CommandParser({ maxQueryBytes: 2 ** 30 });
    try {
      for await (const bytes of socket) {
        parser.push(bytes as Buffer);
        while (parser.next() === ParseStatus.command) {
          const words = Array.from({ length: parser.args.count }, (_, at) => parser.args.string(at));
          if (words[0] === "PSYNC") await this.inTurn(() => this.addReplica(socket, words));
          else if (!this.replicas.has(socket))
            socket.write(encoded(await this.answer(backend, words)), "latin1");
        }
      }
    } catch (error) {
      if (!socket.destroyed) throw error;
    } finally {
      backend.close();
      for (const sockets of [this.sockets, this.replicas]) sockets.delete(socket);
    }
  }

  private async addReplica(socket: Socket, [, history, next]: readonly string[]): Promise<void> {
    if (history === HISTORY) {
      socket.write(`+CONTINUE ${HISTORY}\r\n`);
      socket.write(this.changes.subarray(Number(next) - 1));
    } else {
      const dump = await this.dump();
      socket.write(`+FULLRESYNC ${HISTORY} ${this.changes.length}\r\n$${dump.length}\r\n`);
      socket.write(dump);
    }
    this.replicas.add(socket);
  }

  private async answer(backend: RedisConnection, words: readonly string[]): Promise<Reply> {
    const replaced = await this.intercept(words);
    if (replaced !== undefined) return replaced;
    if (words[0] === "REPLCONF") return "OK";
    if (words.join(" ") === "INFO replication")
      return `master_replid:${HISTORY}\r\nmaster_repl_offset:${this.changes.length}\r\n`;
    const reply = await backend.call(...words);
    if (words[0] === "TS.RANGE" && Array.isArray(reply)) this.samplesRead += reply.length;
    return words[0] === "DUMP" && Buffer.isBuffer(reply) ? hidden(reply) : reply;
  }
}

function hidden(payload: Buffer): Buffer {
  return formOfSeries({ type: payload[0]!, payload }) === undefined ? payload : OPAQUE_SERIES;
}

function encoded(reply: Reply): string {
  if (reply instanceof ReplyError) return `-${reply.message}\r\n`;
  if (typeof reply === "number" || typeof reply === "bigint") return `:${reply}\r\n`;
  if (Array.isArray(reply)) return `*${reply.length}\r\n${reply.map(encoded).join("")}`;
  const text = Buffer.isBuffer(reply) ? reply.toString("latin1") : reply;
  return typeof text === "string" ? `$${text.length}\r\n${text}\r\n` : "$-1\r\n";
}
