// Runs `basalt archive` and `basalt restore` as a user does.
import { execFile } from "node:child_process";
import { AdminClient, RaftGroupClient } from "../../../src/tools/admin-client/index";
import type { ArchiveStatus } from "../../../src/cluster/control/index";
import { eventually } from "../cluster/deadlines";
import { ENTRY } from "./basalt-process";

/** No AWS client may look for real credentials. */
export const DUMMY_AWS = {
  AWS_ACCESS_KEY_ID: "dummy",
  AWS_SECRET_ACCESS_KEY: "dummy",
  AWS_REGION: "us-east-1",
  AWS_EC2_METADATA_DISABLED: "true",
};

/** Resolves with the exit code, a space, and all output. */
export function basalt(...words: readonly string[]): Promise<string> {
  return new Promise((resolve) =>
    execFile(
      process.execPath,
      [ENTRY, ...words],
      { env: { ...process.env, ...DUMMY_AWS } },
      (error, output, errors) => resolve(`${error?.code ?? error?.signal ?? 0} ${output}${errors}`),
    ),
  );
}

export async function archiveStatus(address: string): Promise<ArchiveStatus> {
  const admin = new AdminClient({ secret: "", tls: undefined });
  try {
    return await admin.call(
      await new RaftGroupClient(admin, address, 1).leader(),
      "archiveStatus",
      {},
      10_000,
    );
  } finally {
    admin.close();
  }
}

export function windowReaches(address: string, ms: number, limitMs = 60_000): Promise<ArchiveStatus> {
  return eventually(limitMs, "the window has not grown", async () => {
    // The call fails during an election.
    const status = await archiveStatus(address).catch(() => undefined);
    return (status?.windows.at(-1)?.toMs ?? 0) >= ms ? status : undefined;
  });
}
