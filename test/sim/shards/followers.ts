// Finds the commands that run in the transaction of another one: those behind it in a pipeline, and those of other clients on a hot key.
import { assert } from "../../../src/base/primitives/index";
import type { TransactionCommand } from "../../../src/database/transactions/coordinator/transaction-command";
import type { ClientLoop } from "../../../src/protocols/redis/path/client-loop";
import type { PipelinedCommand } from "../../../src/protocols/redis/path/spanning/hot-keys";
import { SpanningCommand } from "../../../src/protocols/redis/path/spanning/spanning-command";
import type { Operation } from "../checks/history";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { around } from "../hooks";
import { LocalClient } from "./local-client";

interface Waiting {
  /** The client's connection keeps this function while it waits. Nothing else tells whose command it is. */
  readonly cancel: () => void;
  /** The position among the waiting commands of that client. */
  readonly position: number;
}

/** Call the result when a transaction begins. It gives the operations after the first one, in their order. */
export function watchFollowers(
  process: ClusterProcess,
): (command: TransactionCommand) => readonly Operation[] {
  const { hotKeys } = process.server;
  const waiting = new WeakMap<PipelinedCommand, Waiting>();
  around(hotKeys, "wait", (wait, name, sharer) => {
    const cancel = wait(name, sharer);
    sharer.commands.forEach((command, position) => waiting.set(command, { cancel, position }));
    return cancel;
  });
  return (command) => {
    if (!(command instanceof SpanningCommand) || command["together"] === undefined) return [];
    // Its commands are not in the history.
    if ((command["client"] as ClientLoop).peer instanceof LocalClient) return [];
    const operations = command["together"].map((each, at) => {
      const waited = waiting.get(each);
      const origin =
        waited === undefined
          ? process.originOf((command["client"] as ClientLoop).id)
          : process.findOrigin(({ connection }) => connection.cancel === waited.cancel);
      assert(origin !== undefined, "only the client's own node joins its commands");
      return origin.operations[origin.runningAt + (waited?.position ?? at)]!;
    });
    return operations.slice(1);
  };
}
