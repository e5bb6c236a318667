// Finds answers that are wrong for every command: certain errors, and connections that end without a reason.
import { ReplyError } from "../../src/formats/resp/index";
import type { Reply } from "../../src/formats/resp/index";
import type { Alarm } from "./alarm";
import { shortened } from "./journal";
import type { Word } from "./commands/payloads";
import type { ServerUnderTest } from "./server/server-under-test";
import type { Answer, WireConnection } from "./wire-connection";

const NO_LEADER = /^(TRYAGAIN|UNKNOWN) (?!The index is being built)/;
const SYSTEM_ERROR = /\bE[A-Z]{4,}: /;
const EXIT_TAKES_MS = 1000;

export class Suspicion {
  /** When the latest CLIENT KILL was answered. */
  private killedMs = Number.NEGATIVE_INFINITY;
  private killsUnderWay = 0;

  constructor(
    private readonly alarm: Alarm,
    private readonly server: Pick<ServerUnderTest, "isCluster" | "nodes">,
  ) {}

  sent(commands: readonly (readonly Word[])[]): void {
    if (commands.some(isKill)) this.killsUnderWay++;
  }

  answered(commands: readonly (readonly Word[])[]): void {
    if (!commands.some(isKill)) return;
    this.killsUnderWay--;
    this.killedMs = performance.now();
  }

  judge(commands: readonly (readonly Word[])[], { replies }: Answer): void {
    for (const reply of replies.flatMap((one): Reply[] => (Array.isArray(one) ? one : [one]))) {
      if (!(reply instanceof ReplyError)) continue;
      const reason = this.whyImpossible(reply.message);
      if (reason !== undefined) this.raise(`A wrong answer (${reason}): ${reply.message}`, commands);
    }
  }

  private whyImpossible(error: string): string | undefined {
    if (!this.server.isCluster && NO_LEADER.test(error)) return "a server without others always leads";
    return SYSTEM_ERROR.test(error) ? "an error of the operating system reached a client" : undefined;
  }

  /**
   * A connection ended before `commands` were answered. The end of its node explains that. So does a CLIENT KILL after
   * the last answered request was sent: the client first has to read all replies that were under way, and with a large
   * value among them it notices the end late.
   */
  lost(
    commands: readonly (readonly Word[])[],
    { provenMs, port }: Pick<WireConnection, "provenMs" | "port">,
  ): void {
    const isExplained =
      this.killsUnderWay > 0 ||
      this.killedMs >= provenMs ||
      !this.server.nodes.some((node) => node.port === port);
    if (isExplained) return;
    const killedAgo = ((performance.now() - this.killedMs) / 1000).toFixed(1);
    const provenAgo = ((performance.now() - provenMs) / 1000).toFixed(1);
    this.raise(
      `The server ended a connection without a reason (last CLIENT KILL ${killedAgo} s ago, last answer to a request of ${provenAgo} s ago)`,
      commands,
    );
  }

  /**
   * When the server crashes or stops by itself, clients notice first: they get errors, and their connections end. Its
   * exit says more, so it gets a moment to be reported.
   */
  private raise(title: string, commands: readonly (readonly Word[])[]): void {
    const message = `${title}\n  ${commands.map(shortened).join("; ")}`;
    setTimeout(() => this.alarm.raise(message), EXIT_TAKES_MS).unref();
  }
}

function isKill([name, subcommand]: readonly Word[]): boolean {
  return name === "CLIENT" && subcommand === "KILL";
}
