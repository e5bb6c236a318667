// Runs Redis commands and PartiQL statements. The transcript is not stored, because a command may hold a password.
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useSession } from "../../app/session";
import { duration, joined, messageOf, replyText } from "../../model/index";
import { DatabaseChoice } from "./choices";

interface Entry {
  readonly query: string;
  /** undefined while it runs. */
  readonly reply?: string;
  readonly note?: string;
  readonly hasFailed?: boolean;
}

const MOST_ENTRIES = 100;
const MOST_ROWS = 500;
const EXAMPLES = ["SET greeting hello", "GET greeting", "DBSIZE", "INFO server"];
const SWEEPING = /^\s*["']?(flushall|flushdb|swapdb|shutdown)\b/i;

export function CommandLine(): JSX.Element {
  const { client, ask } = useSession();
  const [entries, setEntries] = useState<readonly Entry[]>([]);
  const [database, setDatabase] = useState(0);
  const input = useRef<HTMLInputElement>(null);
  const transcript = useRef<HTMLDivElement>(null);
  /** How far the arrow keys have gone back. */
  const recalled = useRef(0);
  useEffect(() => void transcript.current!.scrollTo(0, transcript.current!.scrollHeight), [entries]);

  const run = async (query: string): Promise<void> => {
    const entry: Entry = { query };
    const end = (result: Omit<Entry, "query">): void =>
      setEntries((all) => all.map((each) => (each === entry ? { query, ...result } : each)));
    setEntries((all) => [...all.slice(1 - MOST_ENTRIES), entry]);
    try {
      const { rows, shard_id, latency_ms, next_token } = await client.query(query, [], { database });
      const notes = [next_token && "first page only", shard_id && `shard ${shard_id}`, duration(latency_ms)];
      end({ reply: replyText(rows, MOST_ROWS, query), note: joined(...notes) });
    } catch (error) {
      end({ reply: messageOf(error), hasFailed: true });
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    const query = input.current!.value.trim();
    if (query === "") return;
    input.current!.value = "";
    recalled.current = 0;
    const name = SWEEPING.exec(query)?.[1]?.toUpperCase();
    if (name === undefined) return void run(query);
    const text =
      name === "SHUTDOWN" ? "This stops the node." : "This affects whole databases, on every node.";
    ask({
      title: `Run ${name}?`,
      text,
      verb: `Run ${name}`,
      isDangerous: true,
      act: () => run(query).then(() => ""),
    });
  };
  const recall = (event: KeyboardEvent): void => {
    const step = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    recalled.current = Math.min(entries.length, Math.max(0, recalled.current + step));
    input.current!.value = entries[entries.length - recalled.current]?.query ?? "";
  };
  const suggest = (example: string): void => {
    input.current!.value = example;
    input.current!.focus();
  };

  return (
    <section class="card terminal" aria-label="Command line">
      <div class="transcript" ref={transcript} role="log" tabindex={0}>
        {entries.length === 0 && (
          <>
            <p class="soft">
              Type a Redis command or a PartiQL statement. The arrow keys bring back earlier ones.
            </p>
            <p class="row">
              {EXAMPLES.map((example) => (
                <button class="button small mono" onClick={() => suggest(example)}>
                  {example}
                </button>
              ))}
            </p>
          </>
        )}
        {entries.map(({ query, reply = "…", note, hasFailed }) => (
          <div class="entry">
            <code>{query}</code>
            <span class="soft">{note}</span>
            <pre class={hasFailed ? "bad" : undefined}>{reply}</pre>
          </div>
        ))}
      </div>
      <form onSubmit={submit}>
        <DatabaseChoice change={({ value }) => setDatabase(Number(value))} />
        <input
          ref={input}
          class="mono"
          aria-label="Command"
          placeholder="HGETALL user:1"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onKeyDown={recall}
        />
        <button class="button primary">Run</button>
      </form>
    </section>
  );
}
