// Choosing a key, a table or a database.
import type { JSX } from "preact";
import { isBinary, shown } from "../../model/index";

interface ChoicesProps<Item> {
  readonly items: readonly Item[];
  readonly chosen: Item | undefined;
  readonly choose: (item: Item) => void;
}

const DATABASES = 16;

export function DatabaseChoice({ change }: { change: (select: HTMLSelectElement) => void }): JSX.Element {
  return (
    <select name="database" aria-label="Database" onChange={(event) => change(event.currentTarget)}>
      {Array.from({ length: DATABASES }, (_, number) => (
        <option value={number}>db {number}</option>
      ))}
    </select>
  );
}

/** The list is one stop for the Tab key, and the arrow keys move inside it. */
export function Choices<Item>({ items, chosen, choose }: ChoicesProps<Item>): JSX.Element {
  const current = items.indexOf(chosen as Item);
  return (
    <div class="choices" onKeyDown={moveFocus}>
      {items.map((item, at) => (
        <button
          class="mono"
          aria-current={at === current}
          tabindex={at === Math.max(0, current) ? 0 : -1}
          onClick={() => choose(item)}
        >
          <Name item={item} />
        </button>
      ))}
    </div>
  );
}

/** `tag` is the kind of the item. */
export function Name({ item, tag }: { item: unknown; tag?: string | undefined }): JSX.Element {
  // A text could look the same as its escaped bytes.
  const tags = [isBinary(item) ? "binary name" : undefined, tag].filter((each) => each !== undefined);
  return (
    <>
      <span>{shown(item, 200) || <span class="soft">(empty name)</span>}</span>
      {tags.map((each) => (
        <span class="tag" aria-hidden="true">
          {each}
        </span>
      ))}
    </>
  );
}

export function moveFocus(event: KeyboardEvent): void {
  if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
  event.preventDefault();
  const { nextElementSibling, previousElementSibling } = event.target as HTMLElement;
  ((event.key === "ArrowDown" ? nextElementSibling : previousElementSibling) as HTMLElement | null)?.focus();
}
