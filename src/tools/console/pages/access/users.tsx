// Users, their roles, and their rules for data.
import type { JSX } from "preact";
import type { Role, User } from "../../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import type { Question } from "../../app/session";
import { shown, whole } from "../../model/index";
import type { Tone } from "../../model/index";
import { AskButton, Card, EventRow, Field, Table, statusOf } from "../../parts/index";
import type { TableColumn } from "../../parts/index";

const ROLES: readonly { role: Role; tone: Tone; meaning: string }[] = [
  { role: "viewer", tone: "quiet", meaning: "Reads shards, jobs, nodes and health." },
  { role: "operator", tone: "busy", meaning: "Also changes shards, jobs and nodes." },
  { role: "admin", tone: "good", meaning: "Also manages users and reads the audit log." },
];
const RULES = { label: "Rules for data", name: "rules", hint: "As in Redis's ACL SETUSER." };
const PASSWORD = { name: "password", type: "password", autocomplete: "new-password" } as const;
const COLUMNS: readonly TableColumn<User>[] = [
  { title: "User", kind: "text", cell: ({ username }) => <strong>{shown(username, 200)}</strong> },
  { title: "Roles", cell: rolesOf },
  { title: "Login", cell: loginOf },
  {
    title: "Rules for data",
    kind: "text",
    cell: ({ rules }) => <code class="soft">{shown(wordsOf(rules).join(" "), 300)}</code>,
  },
];

export function Users(): JSX.Element {
  const loaded = usePolled((manager, options) => manager.listUsers(options), 5 * POLL_MS);
  const users = loaded.value;
  const tools = <AskButton verb="Add a user" size="primary" ask={add} />;
  const actions = (user: User): JSX.Element => (
    <>
      {user.username !== "default" && <AskButton verb="Delete" of={user.username} ask={() => remove(user)} />}
      <AskButton verb="Edit" of={user.username} ask={() => edit(user)} />
    </>
  );
  return (
    <>
      <Card title="Users" note={users && whole(users.length)} tools={tools} loaded={loaded}>
        {users && <Table keyOf={(user) => user.username} rows={users} columns={COLUMNS} actions={actions} />}
      </Card>
      <Card title="Roles" tools={<span class="soft">Access to data follows a user's rules alone.</span>}>
        <ul class="events">
          {ROLES.map(({ role, tone, meaning }) => (
            <EventRow tone={tone} tag={role} text={meaning} />
          ))}
        </ul>
      </Card>
    </>
  );
}

function loginOf({ enabled, has_password }: User): JSX.Element {
  if (!enabled) return statusOf(["quiet", "Disabled"]);
  return statusOf(has_password ? ["good", "Password"] : ["warn", "No password"]);
}

function rolesOf({ roles }: User): JSX.Element {
  const tags = ROLES.filter(({ role }) => roles.includes(role)).map(({ role, tone }) => (
    <span class={`tag ${tone}`}>{role}</span>
  ));
  return roles.length === 0 ? <span class="soft">none</span> : <span class="named">{tags}</span>;
}

function RoleChoice({ roles, isFixed }: { roles: readonly Role[]; isFixed?: boolean }): JSX.Element {
  return (
    <fieldset class="field" disabled={isFixed}>
      <legend>Roles</legend>
      {ROLES.map(({ role, meaning }) => (
        <label class="choice">
          <input type="checkbox" name="roles" value={role} defaultChecked={roles.includes(role)} />
          <span>
            {role} <small>{meaning}</small>
          </span>
        </label>
      ))}
    </fieldset>
  );
}

/** A selector in parentheses is one rule. New rules always begin without channels, so `resetchannels` says nothing. */
function wordsOf(rules: string): string[] {
  return (rules.match(/\([^)]*\)|\S+/g) ?? []).filter((word) => word !== "resetchannels");
}

function add(): Question {
  return {
    title: "Add a user",
    text: "It can log in at once, on every node and port.",
    verb: "Add the user",
    fields: (
      <>
        <Field label="Name" name="username" required />
        <Field label="Password" {...PASSWORD} required />
        <RoleChoice roles={["viewer"]} />
        <Field
          {...RULES}
          placeholder="~orders:* +@read"
          hint="As in Redis's ACL SETUSER. Without rules, only an admin has access to data."
        />
      </>
    ),
    async act(manager, answers) {
      const [username, password] = [answers.text("username"), answers.text("password")];
      const [roles, rules] = [answers.all("roles") as Role[], wordsOf(answers.text("rules"))];
      await manager.createUser({ username, password, roles, ...(rules.length > 0 && { rules }) });
      return `The user ${username} is added.`;
    },
  };
}

function edit({ username, roles, rules, enabled }: User): Question {
  const isDefault = username === "default";
  const oldRules = wordsOf(rules).join(" ");
  return {
    title: `Edit ${username}`,
    text: "Changes count at once. A new password ends this user's logins.",
    verb: "Save",
    fields: (
      <>
        <Field label="New password" {...PASSWORD} placeholder="Unchanged" />
        <RoleChoice roles={roles} isFixed={isDefault} />
        <Field {...RULES} defaultValue={oldRules} />
        {!isDefault && (
          <div class="field">
            <label class="choice">
              <input type="checkbox" name="enabled" defaultChecked={enabled} />
              May log in
            </label>
          </div>
        )}
      </>
    ),
    async act(manager, answers) {
      const [password, newRules] = [answers.text("password"), answers.text("rules")];
      await manager.updateUser(username, {
        ...(password !== "" && { password }),
        ...(newRules !== oldRules && { rules: wordsOf(newRules) }),
        ...(!isDefault && { roles: answers.all("roles") as Role[], enabled: answers.text("enabled") !== "" }),
      });
      return `The user ${username} is changed.`;
    },
  };
}

function remove({ username }: User): Question {
  return {
    title: `Delete ${username}?`,
    text: "Its logins, connections and access keys stop working at once. This cannot be undone.",
    verb: "Delete the user",
    isDangerous: true,
    act: (manager) => manager.deleteUser(username).then(() => `The user ${username} is deleted.`),
  };
}
