// The changes of one Redis key, each as the question that precedes it. They are ordinary commands, so the user's rules apply.
//
// An edit must not overwrite what a client has written while the dialog was open. For a string, SET IFEQ makes sure of that, and for a
// document a script. Other values are read again just before the write.
import type { JSX } from "preact";
import type { Client, Param } from "../../../../client/index";
import type { Answers, Question } from "../../app/session";
import { CHANGED, duration, redisType, shown } from "../../model/index";
import type { ChosenKey, ElementRow, RedisType } from "../../model/index";
import { Field, TextField } from "../../parts/index";

const SET_DOCUMENT_IF_EQUAL = `
  if redis.call("JSON.GET", KEYS[1], "INDENT", "  ", "NEWLINE", "\\n", "SPACE", " ", ARGV[3]) ~= ARGV[2] then return false end
  return redis.pcall("JSON.SET", KEYS[1], ARGV[3], ARGV[1])`;

export function AddedFields({ type }: { type: RedisType }): JSX.Element {
  const { fields } = type.add!;
  const isLong = (label: string): boolean => label === fields.at(-1) && label !== "Score";
  return (
    <>
      {fields.map((label) =>
        isLong(label) ? (
          <TextField key={label} label={label} value="" />
        ) : (
          <Field key={label} label={label} name={label} />
        ),
      )}
    </>
  );
}

export class KeyChanges {
  private readonly type: RedisType;
  private readonly title: string;

  constructor(
    private readonly client: Client,
    private readonly chosen: ChosenKey,
    private readonly typeName: string,
  ) {
    this.type = redisType(typeName);
    this.title = shown(chosen.key, 60);
  }

  remove(): Question {
    return {
      title: `Delete ${this.title}?`,
      text: "Its whole value goes. Only a backup can bring it back.",
      verb: "Delete the key",
      isDangerous: true,
      act: async () =>
        (await this.run("DEL $1")) === 1 ? "The key is deleted." : "The key was already gone.",
    };
  }

  expire(ttlMs: number): Question {
    const seconds = ttlMs < 0 ? "" : String(Math.ceil(ttlMs / 1000));
    return {
      title: `When does ${this.title} expire?`,
      text: "The key is deleted at that time.",
      verb: "Save",
      fields: (
        <Field
          label="Seconds from now"
          name="seconds"
          type="number"
          min={1}
          defaultValue={seconds}
          placeholder="Never"
        />
      ),
      act: async (_, answers) => {
        const given = answers.text("seconds");
        const isSet = (await (given === "" ? this.run("PERSIST $1") : this.run("EXPIRE $1 $2", given))) === 1;
        if (!isSet && (await this.run("TYPE $1")) === "none") throw new Error("This key is gone.");
        return given === ""
          ? "The key does not expire."
          : `The key expires in ${duration(Number(given) * 1000)}.`;
      },
    };
  }

  editText(before: string): Question {
    const save = (after: string) => this.run("SET $1 $2 IFEQ $3 KEEPTTL", after, before);
    return this.edit("Value", before, async (after) => (await save(after)) !== undefined);
  }

  editJson(path: string, before: string): Question {
    const save = (after: string) =>
      this.run("EVAL $2 1 $1 $3 $4 $5", SET_DOCUMENT_IF_EQUAL, after, before, path);
    return this.edit("Value", before, async (after) => (await save(after)) !== undefined);
  }

  addElement(): Question {
    return {
      title: `Add to ${this.title}`,
      text: "Clients see the change at once. The expiry stays as it is.",
      verb: "Add",
      fields: <AddedFields type={this.type} />,
      act: async (_, answers) => {
        if (!(await this.add(answers)))
          throw new Error(`That ${this.type.columns![0]!.toLowerCase()} exists already.`);
        return "It is added.";
      },
    };
  }

  /** Resolves with false if the key exists. */
  async create(answers: Answers): Promise<boolean> {
    return (await this.run("TYPE $1")) === "none" && this.add(answers);
  }

  editElement(row: ElementRow): Question {
    const { columns, element } = this.type;
    return this.edit(columns!.at(-1)!, row.cells.at(-1) as string, async (after) => {
      if (!(await this.stillHas(row))) return false;
      await this.run(element!.write!, this.nameOf(row), after);
      return true;
    });
  }

  removeElement(row: ElementRow): Question {
    return {
      title: `Remove ${shown(row.cells[0], 60)}?`,
      text: `It leaves ${this.title}. Only a backup can bring it back.`,
      verb: "Remove",
      isDangerous: true,
      act: async () => {
        const command = this.type.element!.remove;
        if (command === undefined) await this.removeFromList(row);
        else await this.run(command, this.nameOf(row));
        return "It is removed.";
      },
    };
  }

  private async add(answers: Answers): Promise<boolean> {
    const { command, fields } = this.type.add!;
    return Boolean(await this.run(command, ...fields.map((label) => answers.text(label))));
  }

  /** No command removes by index. So the element becomes a marker, which is then removed by its value. */
  private async removeFromList(row: ElementRow): Promise<void> {
    if (!(await this.stillHas(row))) throw new Error(CHANGED);
    const { key, database } = this.chosen;
    const marker = `removed ${crypto.getRandomValues(new Uint32Array(4)).join()}`;
    const commands = [
      { query: "LSET", params: [key, row.at, marker] },
      { query: "LREM", params: [key, 1, marker] },
    ];
    await this.client.transaction(commands, { database });
  }

  /** `save` returns false if the value is no longer `before`. */
  private edit(label: string, before: string, save: (after: string) => Promise<boolean>): Question {
    return {
      title: `Edit ${this.title}`,
      text: "Clients see the change at once. The expiry stays as it is.",
      verb: "Save",
      isWide: true,
      fields: <TextField label={label} value={before} />,
      async act(_, answers) {
        if (!(await save(answers.text(label)))) throw new Error(CHANGED);
        return "The change is saved.";
      },
    };
  }

  private nameOf({ at, cells }: ElementRow): Param {
    return this.typeName === "list" ? at : (cells[0] as Param);
  }

  private async stillHas(row: ElementRow): Promise<boolean> {
    return (
      JSON.stringify(await this.run(this.type.element!.read!, this.nameOf(row))) ===
      JSON.stringify(row.cells.at(-1))
    );
  }

  /** undefined stands for a null reply. */
  private async run(command: string, ...params: readonly Param[]): Promise<unknown> {
    const { key, database } = this.chosen;
    return (await this.client.query(command, [key, ...params], { database })).rows[0];
  }
}
