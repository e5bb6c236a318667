// A real redis-server for tests, on a free port and without files, and a way to send it raw bytes. If redis-server is
// not installed, `start` returns undefined, and the test reports that it was skipped.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { connect } from "node:net";
import { freePort } from "../../../support/processes/free-ports";

export class LiveRedis {
  private readonly child: ChildProcess;
  private readonly port: number;

  private constructor(child: ChildProcess, port: number) {
    this.child = child;
    this.port = port;
  }

  static async start(): Promise<LiveRedis | undefined> {
    if (spawnSync("redis-server", ["--version"]).status !== 0) return undefined;
    const port = await freePort();
    const options = ["--port", String(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"];
    const child = spawn("redis-server", options, { stdio: "ignore" });
    const redis = new LiveRedis(child, port);
    for (let attempt = 0; attempt < 200; attempt++) {
      const answer = await redis.exchange(Buffer.from("PING\r\n")).catch(() => "");
      if (answer === "+PONG\r\n") return redis;
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
    child.kill("SIGKILL");
    throw new Error("redis-server did not start");
  }

  stop(): Promise<void> {
    return new Promise((resolve) => {
      this.child.once("exit", () => resolve());
      this.child.kill("SIGTERM");
    });
  }

  /**
   * Sends the bytes and the end of the stream on a new connection. Returns everything that Redis sent before it closed.
   */
  exchange(bytes: Buffer): Promise<string> {
    return new Promise((resolve, reject) => {
      let answer = "";
      const socket = connect({ port: this.port, host: "127.0.0.1", allowHalfOpen: true });
      socket.on("data", (data) => {
        answer += data.toString("latin1");
      });
      socket.on("error", (error: NodeJS.ErrnoException) => {
        // After an error, Redis closes the connection with unread bytes, which resets it. The text before that is the
        // answer.
        if (answer === "" && error.code !== "ECONNRESET" && error.code !== "EPIPE") reject(error);
      });
      socket.on("close", () => resolve(answer));
      socket.on("end", () => socket.destroy());
      socket.end(bytes);
    });
  }
}
