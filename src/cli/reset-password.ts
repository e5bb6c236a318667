// `basalt reset-password`: leaves a request in a node's data directory, and waits for the node's answer (server/process/password-resets.ts).
import { createHash, randomBytes, randomUUID } from "node:crypto";
import { chownSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, errorText } from "../base/primitives/index";
import { RESET_FORMAT, badOption, publishFile, resetFilesIn, resetOptions } from "../base/config/index";
import type { ResetAnswer, ResetRequest } from "../base/config/index";
import { subcommand } from "./subcommand";

const POLL_MS = 50;

export const RESET_PASSWORD = subcommand({
  usage: "USER [OPTIONS]",
  description: `Gives a user a new password without asking for any old one, and enables that user. The administrator that always exists is
\`default\`. Run it on the machine of any node, as the owner of its data directory or as root. All nodes get the change, and
the audit log records it.

The user's other passwords and its tokens end. Without --new-password-file, the command makes a password and prints it.`,
  epilogue:
    "The exit code is 1 if the password has not been changed. If the node is stopped or has no leader, the request waits for it.",
  options: resetOptions,
  argument: "USER",
  misused: () => undefined,
  async run({ options: { dataDir, newPassword, wait }, print }, user) {
    const password = newPassword || randomBytes(24).toString("base64url");
    const id = randomUUID();
    const sha256 = createHash("sha256").update(password).digest("hex");
    submit(dataDir, { format: RESET_FORMAT, id, user, sha256 });
    const shown = newPassword === "" ? `:\n${password}\n` : " that you have given.\n";
    const answer = await answerTo(id, dataDir, wait);
    if (answer === undefined) {
      print(`The user ${user} will get the password${shown}`);
      throw new BasaltError(
        "UNREACHABLE",
        `The node has not answered in ${wait} s. It makes the change as soon as it runs and shard 1 has a leader. To cancel, delete ${resetFilesIn(dataDir).request}.`,
      );
    }
    if (answer.error !== "") throw new BasaltError("REFUSED", answer.error);
    print(`The user ${user} now has the password${shown}`);
  },
});

function submit(dataDir: string, request: ResetRequest): void {
  const path = resetFilesIn(dataDir).request;
  const partial = `${path}.${request.id}.partial`;
  try {
    const owner = statSync(join(dataDir, "log"));
    writeFileSync(partial, JSON.stringify(request), { flag: "wx", mode: 0o600 });
    // The node must be able to read a file of root. Other users fail here.
    if (owner.uid !== process.geteuid?.()) chownSync(partial, owner.uid, owner.gid);
    publishFile(partial, path);
  } catch (cause) {
    if (existsSync(partial)) rmSync(partial);
    const sentence =
      (cause as NodeJS.ErrnoException).code === "ENOENT"
        ? `${dataDir} is not the data directory of a node. Check --data-dir.`
        : `No request can be written to ${dataDir}: ${errorText(cause)}. Run the command as the directory's owner or as root.`;
    throw badOption(sentence, cause);
  }
}

async function answerTo(id: string, dataDir: string, seconds: number): Promise<ResetAnswer | undefined> {
  const path = resetFilesIn(dataDir).answer;
  for (let waitedMs = 0; waitedMs < seconds * 1000; waitedMs += POLL_MS) {
    await sleep(POLL_MS);
    const answer = existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as ResetAnswer) : undefined;
    if (answer?.id !== id) continue;
    rmSync(path, { force: true });
    return answer;
  }
  return undefined;
}
