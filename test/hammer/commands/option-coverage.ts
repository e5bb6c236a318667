// The first part of a run: sends every command with each of its options until it has succeeded once. Random commands
// alone would need more than a minute for that.
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { DocumentedCommand } from "./documentation";
import { MAY_NEVER_SUCCEED, NEEDS_ONE_CORE, NEVER_SENT, ONLY_ON_LEADER } from "./exceptions";
import type { HammerClient, Workshop } from "../hammer-client";
import { optionsOf } from "./options";

const ATTEMPTS = 300;
/** For options that may always be refused. */
const ATTEMPTS_IF_EXCEPTED = 10;
/** Commands that need another one before them, because others delete scripts and functions all the time. */
const PREPARED_BY: readonly (readonly [commands: RegExp, preparation: string])[] = [
  [/^fcall|^function\|delete$/, "function|load"],
  [/^evalsha/, "script|load"],
];

/** The clients share the commands. Resolves when every option has succeeded or was tried often enough. */
export async function coverOptions(
  clients: readonly HammerClient[],
  commands: readonly DocumentedCommand[],
  random: SeededRandom,
): Promise<void> {
  const sent = commands.filter(({ name }) => NEVER_SENT[name] === undefined);
  const queue = random.shuffle([...sent]);
  await Promise.all(
    clients.map(async (client) => {
      for (let command = queue.pop(); command !== undefined; command = queue.pop()) {
        await coverCommand(client, command, preparationOf(command, commands));
      }
    }),
  );
  // The others may have undone every preparation.
  for (const command of sent) await coverCommand(clients[0]!, command, preparationOf(command, commands));
}

function preparationOf(
  { name }: DocumentedCommand,
  commands: readonly DocumentedCommand[],
): DocumentedCommand | undefined {
  const [, preparation] = PREPARED_BY.find(([pattern]) => pattern.test(name)) ?? [];
  return commands.find((command) => command.name === preparation);
}

/** `preparation` runs before each attempt. */
async function coverCommand(
  client: HammerClient,
  command: DocumentedCommand,
  preparation: DocumentedCommand | undefined,
): Promise<void> {
  const { coverage } = client.workshop;
  const goals = [{ label: command.name, argument: undefined }, ...optionsOf(command)];
  for (const { label, argument } of goals) {
    const attempts = MAY_NEVER_SUCCEED[label] === undefined ? ATTEMPTS : ATTEMPTS_IF_EXCEPTED;
    for (let attempt = 0; attempt < attempts && coverage.of(label).succeeded === 0; attempt++) {
      if (command.hasKeys) await writeFor(client, command);
      if (preparation !== undefined) {
        await client.tryOption(
          preparation,
          preparation.arguments.find(({ isOptional }) => isOptional),
        );
      }
      await client.tryOption(command, argument);
    }
  }
}

/** Keeps keys of the command's type in existence, which others delete all the time. */
async function writeFor(client: HammerClient, { group }: DocumentedCommand): Promise<void> {
  const hasOwnType = client.workshop.facts.dataGroups.includes(group);
  await client.run(
    await client.generate(
      (other) => other.flags.has("write") && other.hasKeys && (other.group === group || !hasOwnType),
    ),
  );
}

/** Commands and options that never succeeded although they should have. */
export function uncovered(
  commands: readonly DocumentedCommand[],
  { coverage, server }: Pick<Workshop, "coverage" | "server">,
): string[] {
  return commands
    .filter(({ name }) => NEVER_SENT[name] === undefined)
    .flatMap((command) => [command.name, ...optionsOf(command).map(({ label }) => label)])
    .filter((label) => MAY_NEVER_SUCCEED[label] === undefined && coverage.of(label).succeeded === 0)
    .filter((label) => (server.cores ?? 1) === 1 || !NEEDS_ONE_CORE.test(label))
    .filter((label) => !server.isCluster || ONLY_ON_LEADER[label] === undefined);
}
