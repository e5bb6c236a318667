// The cores of a server, as the Redis server of one of them sees them. Clients cannot choose their core, so commands about the server's
// process ask all of them (`commands/server/all-cores.ts`).
import { machineOf } from "../../../base/primitives/index";

export interface CoreQuestion {
  readonly name: string;
  readonly argument: unknown;
}

export interface Cores {
  readonly count: number;
  /** How often the server has started this core before. */
  readonly restarts: number;
  /** The supervisor's process, and its port for Redis. */
  readonly processId: number;
  readonly port: number;
  /** Asks all cores, this one too. The answers are in the order of the cores. Unless `isComplete`, some are missing, and those cores may still act. */
  ask(question: CoreQuestion, done: (answers: readonly unknown[], isComplete: boolean) => void): void;
}

interface Clients<Client> {
  readonly nodeId: number;
  readonly cores: Cores | undefined;
  readonly clients: ReadonlyMap<number, Client>;
}

/** Without the stand-ins for clients of the same server, which would show each client several times. */
export function shownClients<Client extends { readonly homeNode: number | undefined }>({
  nodeId,
  cores,
  clients,
}: Clients<Client>): Client[] {
  return [...clients.values()].filter(
    ({ homeNode }) =>
      cores === undefined || homeNode === undefined || machineOf(homeNode) !== machineOf(nodeId),
  );
}
