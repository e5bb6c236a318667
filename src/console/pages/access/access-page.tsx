// Who may do what, and who has done what. Only admins see this page.
import type { JSX } from "preact";
import { PageHead, Tabs } from "../../parts/marks";
import type { PageProps } from "../page";
import { AccessKeys } from "./access-keys";
import { AuditLog } from "./audit-log";
import { Users } from "./users";

const SECTIONS = [
  { name: "users", title: "Users and roles", Section: Users },
  { name: "keys", title: "Access keys", Section: AccessKeys },
  { name: "audit", title: "Audit log", Section: AuditLog },
];

export function AccessPage({ section }: PageProps): JSX.Element {
  return (
    <>
      <PageHead title="Access" lead="One set of users serves every port of every node." />
      <Tabs page="access" sections={SECTIONS} wanted={section} />
    </>
  );
}
