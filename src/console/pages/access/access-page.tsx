// Who may do what, and who has done what. Only admins see this page.
import { tabbedPage } from "../../parts/marks";
import { AccessKeys } from "./access-keys";
import { AuditLog } from "./audit-log";
import { Users } from "./users";

export const AccessPage = tabbedPage("Access", "One set of users serves every port of every node.", [
  { name: "users", title: "Users and roles", Section: Users },
  { name: "keys", title: "Access keys", Section: AccessKeys },
  { name: "audit", title: "Audit log", Section: AuditLog },
]);
