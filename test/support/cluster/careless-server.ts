// A server with a mistake made on purpose: it takes its lease for valid for ever. So a leader that was replaced without
// noticing it answers reads from old data. The cluster tests must find such a read.
import { Lease } from "../../../src/raft/host/leadership/lease";

Object.defineProperty(Lease.prototype, "isValid", { get: () => true });
void import("../../../src/cli/main.js");
