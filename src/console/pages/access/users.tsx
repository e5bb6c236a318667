// Users, their roles, and their rules for data.
import type { JSX } from "preact";
import type { Manager, Role, User } from "../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import { useSession } from "../../app/session";
import type { Question } from "../../app/session";
import { whole } from "../../model/format";
import { shown } from "../../model/values";
import { AskButton } from "../../parts/ask-button";
import { Field } from "../../parts/dialog";
import { Icon } from "../../parts/icon";
import { Card, Pending, Status, Trouble } from "../../parts/marks";
import { Table } from "../../parts/table";
import type { TableColumn } from "../../parts/table";

const ROLES: Readonly<Record<Role, string>> = {
  admin: "Also manages users and reads the audit log.",
  operator: "Also changes shards, jobs and nodes.",
  viewer: "Reads shards, jobs, nodes and health.",
};
const FROM_LEAST = Object.entries(ROLES).reverse();

export function Users(): JSX.Element {
  const { manager, ask } = useSession();
  const { value: users, error } = usePolled((manager, options) => manager.listUsers(options), 5 * POLL_MS);
  const columns: TableColumn<User>[] = [
    { title: "User", kind: "text", cell: ({ username }) => <strong>{shown(username, 200)}</strong> },
    {
      title: "Roles",
      cell: ({ roles }) =>
        roles.length === 0 ? (
          <span class="soft">none</span>
        ) : (
          <span class="named">
            {roles.map((role) => (
              <RoleTag role={role} />
            ))}
          </span>
        ),
    },
    { title: "Login", cell: loginOf },
    {
      title: "Rules for data",
      kind: "text",
      cell: ({ rules }) => <code class="soft">{shown(wordsOf(rules).join(" "), 300)}</code>,
    },
    {
      title: "Actions",
      kind: "actions",
      cell: (user) => (
        <>
          {user.username !== "default" && (
            <AskButton verb="Delete" of={user.username} ask={(manager) => remove(manager, user)} />
          )}
          <AskButton verb="Edit" of={user.username} ask={(manager) => edit(manager, user)} />
        </>
      ),
    },
  ];
  return (
    <>
      <Card
        title="Users"
        note={users && whole(users.length)}
        tools={
          <button class="button primary" onClick={() => ask(add(manager))}>
            <Icon name="plus" />
            Add a user
          </button>
        }
      >
        {users ? <Trouble errors={[error]} /> : <Pending error={error} />}
        {users && <Table rows={users} columns={columns} keyOf={({ username }) => username} />}
      </Card>
      <Card title="Roles" tools={<span class="soft">Access to data follows a user's rules alone.</span>}>
        <ul class="events">
          {FROM_LEAST.map(([role, meaning]) => (
            <li>
              <RoleTag role={role} />
              <p>{meaning}</p>
            </li>
          ))}
        </ul>
      </Card>
    </>
  );
}

function loginOf({ enabled, has_password }: User): JSX.Element {
  if (!enabled) return <Status tone="quiet">Disabled</Status>;
  return has_password ? <Status tone="good">Password</Status> : <Status tone="warn">No password</Status>;
}

function RoleTag({ role }: { role: string }): JSX.Element {
  return (
    <span class={`tag ${role === "admin" ? "good" : role === "operator" ? "busy" : "quiet"}`}>{role}</span>
  );
}

function RoleChoice({ roles, isFixed }: { roles: readonly Role[]; isFixed?: boolean }): JSX.Element {
  return (
    <fieldset class="field" disabled={isFixed}>
      <legend>Roles</legend>
      {FROM_LEAST.map(([role, meaning]) => (
        <label class="choice">
          <input type="checkbox" name="roles" value={role} defaultChecked={roles.includes(role as Role)} />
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

function add(manager: Manager): Question {
  return {
    title: "Add a user",
    text: "It can log in at once, on every node and port.",
    verb: "Add the user",
    fields: (
      <>
        <Field label="Name" name="username" required />
        <Field label="Password" name="password" type="password" autocomplete="new-password" required />
        <RoleChoice roles={["viewer"]} />
        <Field
          label="Rules for data"
          name="rules"
          placeholder="~orders:* +@read"
          hint="As in Redis's ACL SETUSER. Without rules, only an admin has access to data."
        />
      </>
    ),
    async act(answers) {
      const [username, password, rules] = [
        answers.text("username"),
        answers.text("password"),
        wordsOf(answers.text("rules")),
      ];
      await manager.createUser({
        username,
        password,
        roles: answers.all("roles") as Role[],
        ...(rules.length > 0 && { rules }),
      });
      return `The user ${username} is added.`;
    },
  };
}

function edit(manager: Manager, { username, roles, rules, enabled }: User): Question {
  const isDefault = username === "default";
  const oldRules = wordsOf(rules).join(" ");
  return {
    title: `Edit ${username}`,
    text: "Changes count at once. A new password ends this user's logins.",
    verb: "Save",
    fields: (
      <>
        <Field
          label="New password"
          name="password"
          type="password"
          autocomplete="new-password"
          placeholder="Unchanged"
        />
        <RoleChoice roles={roles} isFixed={isDefault} />
        <Field
          label="Rules for data"
          name="rules"
          defaultValue={oldRules}
          hint="As in Redis's ACL SETUSER."
        />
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
    async act(answers) {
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

function remove(manager: Manager, { username }: User): Question {
  return {
    title: `Delete ${username}?`,
    text: "Its logins, connections and access keys stop working at once. This cannot be undone.",
    verb: "Delete the user",
    isDangerous: true,
    act: () => manager.deleteUser(username).then(() => `The user ${username} is deleted.`),
  };
}
