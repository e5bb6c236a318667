// Calls between the supervisor and a core, in both directions, over Node's channel to a child process.
import type { SendHandle } from "node:child_process";
import { BasaltError, errorText } from "../../../base/primitives/index";

/** An accepted connection, from which nobody has read. A `net.Socket` would begin to read as soon as it arrives. */
export interface TcpHandle {
  readonly fd: number;
  close(): void;
}

type Calls = Record<string, (argument: never, handle: TcpHandle | undefined) => unknown>;

type Message = { readonly id: number } & (
  | { readonly name: string; readonly argument: unknown }
  | { readonly result: unknown }
  | { readonly error: string }
);

/** A child process, or the process itself. */
interface Endpoint extends NodeJS.EventEmitter {
  send?(message: Message, handle: SendHandle, options: object, sent: (error: Error | null) => void): boolean;
}

const GONE = "The process of a core has ended.";

export class Channel<Remote extends Calls> {
  private readonly waiting = new Map<number, (answer: Message) => void>();
  private lastId = 0;
  /** False once the other process is known to have ended. */
  isOpen = true;

  constructor(
    private readonly endpoint: Endpoint,
    private readonly served: Calls,
  ) {
    endpoint.on("message", (message: Message, handle?: TcpHandle) => void this.receive(message, handle));
    endpoint.on("close", () => this.close());
  }

  /** Rejects with BasaltError CORE_FAILED. */
  call<Name extends keyof Remote & string>(
    name: Name,
    argument?: Parameters<Remote[Name]>[0],
    handle?: TcpHandle,
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    const id = ++this.lastId;
    return new Promise((resolve, reject) => {
      const settle = (answer: Message): void => {
        this.waiting.delete(id);
        if ("result" in answer) resolve(answer.result as Awaited<ReturnType<Remote[Name]>>);
        else if ("error" in answer) reject(new BasaltError("CORE_FAILED", answer.error));
      };
      this.waiting.set(id, settle);
      if (!this.isOpen) return settle({ id, error: GONE });
      // A process that could not start may have no channel. Its event `close` then fails the call.
      this.endpoint.send?.({ id, name, argument }, handle as SendHandle, {}, (error) => {
        if (error !== null) this.close();
      });
    });
  }

  private close(): void {
    this.isOpen = false;
    for (const [id, settle] of this.waiting) settle({ id, error: GONE });
  }

  private async receive(message: Message, handle: TcpHandle | undefined): Promise<void> {
    const { id } = message;
    if (!("name" in message)) return this.waiting.get(id)?.(message);
    let answer: Message;
    try {
      answer = { id, result: await this.served[message.name]!(message.argument as never, handle) };
    } catch (error) {
      answer = { id, error: errorText(error) };
    }
    // A caller that has ended needs no answer.
    this.endpoint.send!(answer, undefined, {}, () => undefined);
  }
}
