// Carries out the requests of `basalt reset-password`. The new password goes through group 1 like any change of a user, so all nodes get it.
import { constants } from "node:fs";
import { open, rm } from "node:fs/promises";
import { utf8Of } from "../../database/access/index";
import { errorText, nextPoll } from "../../base/primitives/index";
import { RESET_FORMAT, replaceFile, resetFilesIn, syncFolder } from "../../base/config/index";
import type { ResetAnswer, ResetRequest } from "../../base/config/index";
import type { Node } from "../assembly/index";
import type { Logger } from "../../base/observability/index";

const [POLL_MS, IDLE_MS] = [500, 2000];
const MAX_REQUEST_BYTES = 4096;

/** Polls for requests until `stopped` aborts. The promise may then never resolve. */
export async function servePasswordResets(
  node: Node,
  directory: string,
  logger: Logger,
  stopped: AbortSignal,
): Promise<void> {
  let cancel: (() => void) | undefined;
  stopped.addEventListener("abort", () => cancel?.());
  for (let lastProblem = ""; !stopped.aborted;) {
    await new Promise<void>((resolve) => {
      cancel = nextPoll(node.options.scheduler, resolve, POLL_MS, IDLE_MS);
    });
    const problem = await serve(node, directory, logger, stopped).then(() => "", errorText);
    if (problem !== "" && problem !== lastProblem && !stopped.aborted)
      logger.warn(
        { file: resetFilesIn(directory).request, problem },
        "a request to reset a password has failed",
      );
    lastProblem = problem;
  }
}

/** A request that has not been decided stays, and is tried again. Setting the same password twice does no harm. */
async function serve(node: Node, directory: string, logger: Logger, stopped: AbortSignal): Promise<void> {
  const files = resetFilesIn(directory);
  const request = await requestIn(files.request);
  if (request === undefined || stopped.aborted) return;
  const { id, user, sha256 } = request;
  const change = { kind: "update", name: utf8Of(user), rules: ["on", "resetpass", `#${sha256}`] } as const;
  const outcome = await node.control?.management.perform("changeUser", change);
  if (outcome === undefined || outcome === "noLeader") return;
  const refusal = "refusal" in outcome ? outcome.refusal : undefined;
  if (refusal?.status === "UNKNOWN" || refusal?.status === "ABORTED") return;
  const event = { user: "(owner)", via: "cli", action: "user.reset_password", resourceId: user } as const;
  await node.access.audit.record({ ...event, error: refusal?.reason });
  if (refusal === undefined) logger.warn({ user }, "the owner of the data directory has reset a password");
  // The command may have replaced its request meanwhile. The removal comes first, because it needs no free space.
  if ((await requestIn(files.request))?.id === id) await rm(files.request);
  syncFolder(directory);
  const answer: ResetAnswer = { format: RESET_FORMAT, id, error: refusal?.reason ?? "" };
  replaceFile(files.answer, JSON.stringify(answer));
}

/** undefined if there is none. The directory may be open to other users, so the file itself must be the owner's. */
async function requestIn(path: string): Promise<ResetRequest | undefined> {
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK).catch(
    (error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    },
  );
  if (file === undefined) return undefined;
  try {
    const found = await file.stat();
    if (
      !found.isFile() ||
      (found.uid !== process.geteuid?.() && found.uid !== 0) ||
      (found.mode & 0o022) !== 0
    )
      throw new Error("only the node's user or root may own the file and write to it");
    const request = (
      found.size > MAX_REQUEST_BYTES ? null : JSON.parse(await file.readFile("utf8"))
    ) as Partial<ResetRequest> | null;
    const { format, id, user, sha256 } = request ?? {};
    if (
      format !== RESET_FORMAT ||
      typeof id !== "string" ||
      typeof user !== "string" ||
      typeof sha256 !== "string"
    )
      throw new Error("the file has an unknown format");
    return { format, id, user, sha256 };
  } finally {
    await file.close();
  }
}
