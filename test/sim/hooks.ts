// Checks and canaries reach into the product through these hooks. A private method can be named, too.
type Method<Owner, Name extends string> = Extract<
  (Owner & Record<string, unknown>)[Name],
  (...given: never) => unknown
>;
type Given<Owner, Name extends string> = Parameters<Method<Owner, Name>>;

/** `hook` replaces a method of one object. Its first parameter is that method. */
export function around<Owner extends object, Name extends string>(
  owner: Owner,
  name: Name,
  hook: (method: Method<Owner, Name>, ...given: Given<Owner, Name>) => ReturnType<Method<Owner, Name>>,
): void {
  const method = (Reflect.get(owner, name) as () => unknown).bind(owner) as Method<Owner, Name>;
  Reflect.set(owner, name, (...given: Given<Owner, Name>) => hook(method, ...given));
}

export function before<Owner extends object, Name extends string>(
  owner: Owner,
  name: Name,
  hook: (...given: Given<Owner, Name>) => unknown,
): void {
  around(owner, name, (method, ...given) => {
    hook(...given);
    return Reflect.apply(method, owner, given) as never;
  });
}
