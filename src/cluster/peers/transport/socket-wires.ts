// Node's timers and sockets, behind the interfaces of `wires.ts`.
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { AddonWires } from "./addon-wires";
import { openCall } from "./lane-calls";
import type { NodeLinksOptions } from "../node-links-options";
import { connectionOptions } from "./tls";
import type { Timers, Wires } from "./wires";

export const SYSTEM_TIMERS: Omit<Timers, "atTurnEnd"> = {
  after(delayMs, task) {
    const timer = setTimeout(task, delayMs).unref();
    return () => clearTimeout(timer);
  },
  afterTurn(task) {
    const immediate = setImmediate(task);
    return () => clearImmediate(immediate);
  },
};

export function socketWires({ tls, ioThreads, scheduler }: NodeLinksOptions): Wires {
  const addon =
    tls === undefined && ioThreads !== undefined ? new AddonWires(ioThreads, scheduler) : undefined;
  return {
    ...SYSTEM_TIMERS,
    polls: scheduler.polls,
    atTurnEnd: (phase, task) => scheduler.atTurnEnd(phase, task),
    takeOver: (wire) => addon?.takeOver(wire),
    connect(address) {
      const { hostname, port } = new URL(`tcp://${address}`);
      const target = { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) };
      return tls === undefined ? connect(target) : connectTls({ ...target, ...connectionOptions(tls) });
    },
    call: (address, listener, ended) => openCall(address, tls, listener, ended),
  };
}
