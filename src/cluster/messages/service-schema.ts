// A schema with gRPC services. It encodes and decodes their messages and describes them for server reflection.
//
// This is slower than the hand-written code for messages between nodes (frame.ts), but needs no code per message. Use it
// for services that people call. Field names are in camel case, and integers are numbers.
import { Namespace, Service, Type, parse } from "protobufjs";
import type { IConversionOptions, Method, Root } from "protobufjs";
import { FileDescriptorProto, FileDescriptorSet } from "protobufjs/ext/descriptor";
import type { IFileDescriptorSet } from "protobufjs/ext/descriptor";
import { assert } from "../../base/primitives/index";

export interface ServiceMethod {
  /** Begins with a lower-case letter. */
  readonly name: string;
  /** For example `/RaftAdmin/Status`. */
  readonly path: string;
  /** Whether the client and the server send several messages. */
  readonly requestStreams: boolean;
  readonly responseStreams: boolean;
  readonly request: MessageFormat;
  readonly response: MessageFormat;
}

export interface MessageFormat {
  readonly encode: (message: object) => Buffer;
  /** Absent fields get their defaults, except members of a `oneof`. Throws if the bytes are invalid. */
  readonly decode: (bytes: Uint8Array) => unknown;
}

const CONVERSION: IConversionOptions = { longs: Number, defaults: true, arrays: true };

export class ServiceSchema {
  private readonly root: Root;
  private readonly services: readonly Service[];
  /** The package with a dot behind it, or nothing. */
  private readonly prefix: string;
  /** The full names of everything that the schema defines. */
  private readonly symbols: ReadonlySet<string>;
  private description: Uint8Array | undefined;

  /** `source` is the text of a .proto file that imports no other file. */
  constructor(
    readonly fileName: string,
    source: string,
  ) {
    const parsed = parse(source);
    assert(!parsed.imports?.length, "a schema with services imports no other file");
    this.root = parsed.root;
    this.root.resolveAll();
    this.prefix = parsed.package === undefined ? "" : `${parsed.package}.`;
    const top = parsed.package === undefined ? this.root : this.root.lookup(parsed.package);
    assert(top instanceof Namespace, "the package exists");
    this.services = top.nestedArray.filter((each) => each instanceof Service);
    this.symbols = new Set(symbolsIn(top));
  }

  /** Full names, without a leading dot. */
  get serviceNames(): readonly string[] {
    return this.services.map(({ name }) => this.prefix + name);
  }

  /** Of all services. */
  get methods(): readonly ServiceMethod[] {
    return this.serviceNames.flatMap((name) => this.methodsOf(name));
  }

  methodsOf(serviceName: string): readonly ServiceMethod[] {
    const service = this.services.find(({ name }) => this.prefix + name === serviceName);
    assert(service !== undefined, `the schema has the service ${serviceName}`);
    return service.methodsArray.map((method) => methodOf(serviceName, method));
  }

  /** Whether the schema defines this service, method, message or enum. */
  defines(symbol: string): boolean {
    // The library's own search would recurse for each dot, and remember every name that it was asked for.
    return this.symbols.has(symbol);
  }

  /** The schema as an encoded FileDescriptorProto. */
  describe(): Uint8Array {
    this.description ??= this.newDescription();
    return this.description;
  }

  private newDescription(): Uint8Array {
    const set: Partial<IFileDescriptorSet> = FileDescriptorSet.toObject(
      FileDescriptorSet.fromObject(this.root.toDescriptor("proto3")),
    );
    const file = set.file?.find(({ service }) => service?.length);
    assert(file !== undefined, "the schema has a service");
    return FileDescriptorProto.encode({ ...file, name: this.fileName }).finish();
  }
}

function methodOf(serviceName: string, method: Method): ServiceMethod {
  const { name, resolvedRequestType, resolvedResponseType, requestStream, responseStream } = method;
  assert(resolvedRequestType !== null && resolvedResponseType !== null, "the messages of a method exist");
  return {
    name: name.charAt(0).toLowerCase() + name.slice(1),
    path: `/${serviceName}/${name}`,
    requestStreams: requestStream === true,
    responseStreams: responseStream === true,
    request: formatOf(resolvedRequestType),
    response: formatOf(resolvedResponseType),
  };
}

function formatOf(type: Type): MessageFormat {
  return {
    encode: (message) => Buffer.from(type.encode(type.fromObject(message)).finish()),
    decode: (bytes) => type.toObject(type.decode(bytes), CONVERSION),
  };
}

function symbolsIn(namespace: Namespace): string[] {
  const methods = namespace instanceof Service ? namespace.methodsArray : [];
  const fields = namespace instanceof Type ? namespace.fieldsArray : [];
  return [...namespace.nestedArray, ...methods, ...fields].flatMap((each) => [
    each.fullName.slice(".".length),
    ...(each instanceof Namespace ? symbolsIn(each) : []),
  ]);
}
