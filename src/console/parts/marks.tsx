// Small pieces that every page uses.
import type { ComponentChildren, JSX } from "preact";
import { ago, dateAndTime } from "../model/format";
import { explain, isSilence } from "../model/problems";
import type { Tone } from "../model/tones";
import { Causeway } from "./causeway";
import { Icon } from "./icon";

export interface Parent {
  readonly children?: ComponentChildren;
}

export function PageHead({ title, lead }: { title: string; lead: string }): JSX.Element {
  return (
    <header class="page-head">
      <div>
        <h1>{title}</h1>
        <p>{lead}</p>
      </div>
    </header>
  );
}

interface CardProps extends Parent {
  readonly title: string;
  readonly note?: string | undefined;
  readonly tools?: ComponentChildren;
}

export function Card({ title, note, tools, children }: CardProps): JSX.Element {
  return (
    <section class="card" aria-label={title}>
      <header>
        <h2>
          {title}
          {note !== undefined && <span>{note}</span>}
        </h2>
        {tools && <div class="row">{tools}</div>}
      </header>
      {children}
    </section>
  );
}

export function Status({ tone, children }: Parent & { tone: Tone }): JSX.Element {
  return <span class={`status ${tone}`}>{children}</span>;
}

/** `share` is 0 to 1. */
export function Meter({
  share,
  label,
  tone = "good",
}: {
  share: number;
  label: string;
  tone?: Tone;
}): JSX.Element {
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
      {explain(error)}
    </div>
  );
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

interface Section {
  readonly name: string;
  readonly title: string;
  readonly Section: () => JSX.Element;
}

/** A page with links to its sections, and the current section below them. Its address is its title in lower case. */
export function tabbedPage(title: string, lead: string, sections: readonly Section[]) {
  return ({ section }: { readonly section: string | undefined }): JSX.Element => {
    const current = sections.find(({ name }) => name === section) ?? sections[0]!;
    return (
      <>
        <PageHead title={title} lead={lead} />
        <nav class="tabs" aria-label="Sections">
          {sections.map((each) => (
            <a
              key={each.name}
              href={`#/${title.toLowerCase()}/${each.name}`}
              aria-current={each === current ? "page" : undefined}
            >
              {each.title}
            </a>
          ))}
        </nav>
        <current.Section />
      </>
    );
  };
}

/** Why parts of a page are out of date. The frame already reports a silent node. */
export function Trouble({ errors }: { errors: readonly unknown[] }): JSX.Element {
  return <Problem error={errors.find((error) => error !== undefined && !isSilence(error))} />;
}
