// Import and export learn the types of modules from the server's table of types.
import { MODULE_TYPES, moduleTypeNamed } from "../../protocols/redis/index";
import { SKETCH_MODULE_PREFIX } from "../../formats/rdb/index";

/** By the name in a serialized value. The server may be of a later release, and have more types in Basalt's own form. */
export function isReadableModule(name: string): boolean {
  return moduleTypeNamed(name) !== undefined || name.startsWith(SKETCH_MODULE_PREFIX);
}

/** "TOPK." for TOPK.ADD, so that commands which Basalt lacks count, too. A name without a dot is its own family. */
function familyOf(command: string): string {
  const dot = command.indexOf(".");
  return dot < 0 ? command : command.slice(0, dot + 1);
}

const OWN_FORMS: ReadonlyMap<string, string> = new Map(
  MODULE_TYPES.filter(({ foreignProbe }) => foreignProbe === undefined).flatMap(({ commands, noun }) =>
    commands.map(({ name }) => [familyOf(name.toUpperCase()), noun] as const),
  ),
);

/** The noun of a type that other servers serialize in another form, if the command belongs to one. Its name is in upper case. */
export function ownFormOf(command: string): string | undefined {
  return OWN_FORMS.get(familyOf(command));
}
