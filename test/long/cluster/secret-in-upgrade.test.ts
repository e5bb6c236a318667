// Nodes of the fourth release know only one secret.
import { changeSecret } from "../../support/cluster/secret-change";
import { FOURTH_RELEASE, buildRelease } from "../../integration/cluster/control/level/released";

test("the secret changes during an upgrade, and no client sees an error", async () => {
  const release = await buildRelease(FOURTH_RELEASE);
  await changeSecret(release.entry).finally(() => release.remove());
});
