// The cluster's secret changes while clients work. test/long/cluster/ has the same with nodes of an earlier release.
import { changeSecret } from "../../support/cluster/secret-change";

test("the secret changes node by node, and no client sees an error", () => changeSecret());
