// Each restart brings both the new release and the new secret.
import { changeSecret } from "../../support/cluster/secret-change";
import { buildRelease } from "../../integration/cluster/control/level/released";

test("the secret changes during an upgrade, and no client sees an error", async () => {
  const release = await buildRelease(9);
  await changeSecret(release.entry).finally(() => release.remove());
});
