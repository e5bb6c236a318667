// Input for tune-output.test.ts. The build compiles and tunes it like any other module.
export const NAMES_BEFORE_EXPORTS = Object.keys(exports as object);

export class Sample {
  readonly namesBeforeConstructor: readonly string[];
  readonly always: number;
  sometimes: number | undefined;

  constructor(value: number) {
    this.namesBeforeConstructor = Object.keys(this);
    this.always = value;
    if (value > 0) {
      this.sometimes = value;
    }
  }
}

export class Counter {
  count = 0;
  readonly step = 1;
}

export class NamedCounter extends Counter {
  name = "";
}

export class BoundedCounter extends Counter {
  constructor(
    public most: number,
    readonly least: number,
  ) {
    super();
  }
}
