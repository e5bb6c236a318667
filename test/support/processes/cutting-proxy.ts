// Passes connections on to a server on this machine. Cuts or delays them when it is told to.
import { connect, createServer } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";

interface Passage {
  readonly client: Socket;
  readonly target: Socket;
  /** The client has sent PSYNC. */
  isReplica: boolean;
}

export class CuttingProxy {
  private readonly server: Server;
  private readonly passages = new Set<Passage>();

  constructor(public port: number) {
    this.server = createServer((client) => {
      const target = connect(this.port, "127.0.0.1");
      const passage = { client, target, isReplica: false };
      this.passages.add(passage);
      client.pipe(target).pipe(client);
      client.on("data", (bytes) => {
        passage.isReplica ||= bytes.includes("PSYNC");
      });
      for (const socket of [client, target]) {
        socket.on("error", () => undefined);
        socket.on("close", () => this.end(passage));
      }
    });
  }

  async open(): Promise<string> {
    await new Promise<void>((resolve) => void this.server.listen(0, "127.0.0.1", resolve));
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  cut(): void {
    for (const passage of this.passages) this.end(passage);
  }

  /** Cuts all connections except those of replicas. */
  cutOthers(): void {
    for (const passage of this.passages) if (!passage.isReplica) this.end(passage);
  }

  /** Replicas receive nothing until they are released. */
  holdReplicas(): void {
    for (const { client, target, isReplica } of this.passages) if (isReplica) target.unpipe(client);
  }

  /** The other clients get no more replies on their current connections. */
  holdOthers(): void {
    for (const { client, target, isReplica } of this.passages) if (!isReplica) target.unpipe(client);
  }

  releaseReplicas(): void {
    for (const { client, target, isReplica } of this.passages) if (isReplica) target.pipe(client);
  }

  close(): void {
    this.cut();
    this.server.close();
  }

  private end(passage: Passage): void {
    this.passages.delete(passage);
    passage.client.destroy();
    passage.target.destroy();
  }
}
