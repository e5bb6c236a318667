// Writes the gRPC services of the table as .proto files. They exist only in memory, and tools get them by server reflection.
import { snakeCase } from "./message";
import type { Message } from "./message";
import { listOperations } from "./operations";
import type { ListedOperation } from "./operations";

/** The text of each file, by its name. */
export function protoFiles(): ReadonlyMap<string, string> {
  const all = listOperations();
  const files = new Set(all.flatMap(({ service }) => service?.file ?? []));
  return new Map(
    [...files].map((file) => [file, fileOf(all.filter(({ service }) => service?.file === file))]),
  );
}

function fileOf(operations: readonly ListedOperation[]): string {
  const names = [...new Set(operations.map(({ service }) => service!.name))];
  const packageName = names[0]!.slice(0, names[0]!.lastIndexOf("."));
  const services = names.map((name) => {
    const methods = operations
      .filter(({ service }) => service!.name === name)
      .map(({ method, input, output }) => `rpc ${method}(${input.name}) returns (${output.name});`);
    return `service ${name.slice(packageName.length + 1)} { ${methods.join(" ")} }`;
  });
  const messages = new Set(operations.flatMap(({ input, output }) => [input, output]).flatMap(withNested));
  return ['syntax = "proto3";', `package ${packageName};`, ...services, ...[...messages].map(textOf)].join(
    "\n",
  );
}

function withNested(message: Message): Message[] {
  const types = Object.values(message.fields).map(({ type }) => type);
  return [message, ...types.filter((type) => typeof type !== "string").flatMap(withNested)];
}

function textOf({ name, fields }: Message): string {
  const lines = Object.entries(fields).map(([key, { isRepeated, type, number }]) => {
    const typeName = typeof type === "string" ? type : type.name;
    return `${isRepeated ? "repeated " : ""}${typeName} ${snakeCase(key)} = ${number};`;
  });
  return `message ${name} { ${lines.join(" ")} }`;
}
