// Small pieces that every page uses.
import type { ComponentChildren, JSX } from "preact";
import type { Loaded } from "../app/loading";
import { ago, dateAndTime, explain, isSilence, nodeName } from "../model/index";
import type { Tone } from "../model/index";
import { Causeway } from "./causeway";
import { Icon } from "./icon";

export interface Parent {
  readonly children?: ComponentChildren;
}

interface CardProps extends Parent {
  readonly title: string;
  readonly note?: string | undefined;
  readonly tools?: ComponentChildren;
  /** The card says if this has not arrived, or is out of date. */
  readonly loaded?: Loaded<unknown>;
}

export function Card({ title, note, tools, loaded, children }: CardProps): JSX.Element {
  return (
    <section class="card" aria-label={title}>
      <header>
        <h2>
          {title}
          {note !== undefined && <span>{note}</span>}
        </h2>
        {tools && <div class="row">{tools}</div>}
      </header>
      {loaded &&
        (loaded.value === undefined ? <Pending error={loaded.error} /> : <Trouble errors={[loaded.error]} />)}
      {children}
    </section>
  );
}

export function statusOf([tone, text]: readonly [Tone, string]): JSX.Element {
  return <span class={`status ${tone}`}>{text}</span>;
}

export function TwoLines({ first, second }: Record<"first" | "second", ComponentChildren>): JSX.Element {
  return (
    <div class="two-lines">
      <strong>{first}</strong>
      <span>{second}</span>
    </div>
  );
}

/** One row of a list with the class `events`. */
export function EventRow({
  tone,
  tag,
  text,
  children,
}: Parent & { tone: Tone; tag: string; text: string }): JSX.Element {
  return (
    <li>
      <span class={`tag ${tone}`}>{tag}</span>
      <p>{withCode(text)}</p>
      {children}
    </li>
  );
}

/** `share` is 0 to 1. */
export function Meter({ share, label, tone }: { share: number; label: string; tone: Tone }): JSX.Element {
  const percent = Math.round(Math.min(1, Math.max(0, share)) * 100);
  return (
    <span class={`meter ${tone}`} role="progressbar" aria-label={label} aria-valuenow={percent}>
      <span style={{ width: `${percent}%` }} />
    </span>
  );
}

/** Leaves out the facts without a value. */
export function Facts({ facts }: { facts: Readonly<Record<string, ComponentChildren>> }): JSX.Element {
  const known = Object.entries(facts).filter(([, value]) => value !== undefined);
  return (
    <dl class="facts">
      {known.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Ago({ time }: { time: string }): JSX.Element {
  return (
    <time class="soft" dateTime={time} title={dateAndTime(time)}>
      {ago(Date.now() - Date.parse(time))}
    </time>
  );
}

export function Problem({ error }: { error: unknown }): JSX.Element | null {
  if (error === undefined) return null;
  return (
    <div class="problem" role="alert">
      <Icon name="alert" />
      <p>{withCode(explain(error))}</p>
    </div>
  );
}

/** The server marks commands with backticks. */
export function withCode(text: string): ComponentChildren {
  return text.split("`").map((part, at) => (at % 2 === 1 ? <code>{part}</code> : part));
}

export function NodeLink({ id }: { id: string }): JSX.Element {
  return <a href={`#/node/${id}`}>Node {nodeName(id)}</a>;
}

export function Empty({ title, text, children }: Parent & { title: string; text?: string }): JSX.Element {
  return (
    <div class="empty">
      <Causeway columns={[]} stones={13} />
      <h3>{title}</h3>
      {text !== undefined && <p>{text}</p>}
      {children}
    </div>
  );
}

/** Stands in for something that has not arrived. */
export function Pending({ error }: { error: unknown }): JSX.Element {
  return error === undefined ? <p class="loading">Loading…</p> : <Problem error={error} />;
}

/** Why parts of a page are out of date. The frame already reports a silent node. */
export function Trouble({ errors }: { errors: readonly unknown[] }): JSX.Element {
  return <Problem error={errors.find((error) => error !== undefined && !isSilence(error))} />;
}

export function PageHead({ title, lead }: { title: string; lead: string }): JSX.Element {
  return (
    <header class="page-head">
      <h1>{title}</h1>
      <p>{lead}</p>
    </header>
  );
}
