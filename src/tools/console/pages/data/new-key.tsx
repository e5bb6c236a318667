// Adds a Redis key, with its first element.
import type { JSX } from "preact";
import { useId, useState } from "preact/hooks";
import type { Client } from "../../../../client/index";
import type { Question } from "../../app/session";
import { REDIS_TYPES, addressOfKey, redisType } from "../../model/index";
import { Field } from "../../parts/index";
import { AddedFields, KeyChanges } from "./key-changes";

export function newKey(client: Client, database: number): Question {
  return {
    title: `Add a key to database ${database}`,
    text: "It does not expire. A key that exists stays as it is.",
    verb: "Add the key",
    fields: <NewKeyFields />,
    async act(_, answers) {
      const chosen = { key: answers.text("key"), database };
      if (!(await new KeyChanges(client, chosen, answers.text("type")).create(answers)))
        throw new Error("A key with this name exists already.");
      location.replace(addressOfKey(chosen));
      return "The key is added.";
    },
  };
}

function NewKeyFields(): JSX.Element {
  const [type, setType] = useState("string");
  const id = useId();
  return (
    <>
      <Field label="Name" name="key" required />
      <div class="field">
        <label for={id}>Type</label>
        <select id={id} name="type" onChange={(event) => setType(event.currentTarget.value)}>
          {Object.entries(REDIS_TYPES).map(
            ([name, { title, add }]) => add && <option value={name}>{title}</option>,
          )}
        </select>
      </div>
      <AddedFields type={redisType(type)} />
    </>
  );
}
