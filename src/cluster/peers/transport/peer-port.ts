// The parts of a node's links that need gRPC: the port for other nodes, introductions, and the signs of a busy node.
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import { Acceptor } from "./acceptor";
import type { AcceptorOptions } from "./acceptor";
import { signRoutes } from "../busy/busy-call";
import type { SignTarget } from "../busy/busy-call";
import { Watchdog } from "../busy/watchdog";
import { introduce } from "../introductions";
import type { Introduction, IntroductionPurpose } from "../introductions";
import type { NodeLinksOptions } from "../node-links-options";
import { STRANGER_LIMITS } from "../connecting/strangers";

export interface PeerPort {
  /** Returns the port. */
  listen(host: string, port: number): Promise<number>;
  introduce(address: string, purpose: IntroductionPurpose, introduction: Introduction): Promise<Introduction>;
  close(): Promise<void>;
}

export interface PortUser extends Pick<AcceptorOptions, "identity" | "admission" | "strangerLog" | "busy"> {
  readonly signTargets: () => readonly SignTarget[];
}

export type OpenPort = (options: NodeLinksOptions, user: PortUser) => PeerPort;

export const openGrpcPort: OpenPort = (
  { introduced, services = [], tls, limits, logger, scheduler },
  user,
) => {
  // This room logs or throws every failure. Without this line, gRPC would also write it to standard error.
  setLogVerbosity(logVerbosity.NONE);
  const { identity, signTargets } = user;
  const strangerLimits = { ...STRANGER_LIMITS, ...limits?.strangers };
  const acceptor = new Acceptor({ ...user, introduced, strangerLimits, services, tls });
  const watchdog = new Watchdog({
    routes: () => signRoutes(signTargets(), identity, tls),
    logger,
    scheduler,
  });
  return {
    async listen(host, port) {
      const opened = await acceptor.listen(host, port);
      watchdog.start();
      return opened;
    },
    introduce: (address, purpose, introduction) =>
      introduce(address, purpose, introduction, { ...identity, tls }),
    close: async () => void (await Promise.all([acceptor.close(), watchdog.close()])),
  };
};
