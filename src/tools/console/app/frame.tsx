// The rail, the current page, and what lies above it: a confirmation, a report, or the notice that the node is silent.
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useErrorBoundary, useRef, useState } from "preact/hooks";
import type { Client, Identity } from "../../../client/index";
import { clockTime, explain, isSilence } from "../model/index";
import { BackupPage } from "../pages/backup/backup-page";
import { JobsPage } from "../pages/jobs/jobs-page";
import { OverviewPage } from "../pages/overview/overview-page";
import { SearchPage } from "../pages/search/search-page";
import { NodePage } from "../pages/shards/node-page";
import { ShardsPage } from "../pages/shards/shards-page";
import { AccessPage, ActivityPage, DataPage } from "../pages/tabbed-pages";
import { Brand, Confirmation, Empty, Icon, Problem } from "../parts/index";
import type { Parent } from "../parts/index";
import { isOpen, useCluster } from "./cluster";
import { SessionContext, rightsOf } from "./session";
import type { Question, Session } from "./session";
import { switchTheme } from "./theme";

const PAGES = [
  { name: "overview", title: "Overview", right: "view", Page: OverviewPage },
  { name: "shards", title: "Shards", rest: " and nodes", right: "view", Page: ShardsPage },
  { name: "activity", title: "Activity", right: "operate", Page: ActivityPage },
  { name: "jobs", title: "Jobs", right: "view", Page: JobsPage },
  { name: "data", title: "Data", right: "useData", Page: DataPage },
  { name: "search", title: "Search", right: "useData", Page: SearchPage },
  { name: "backup", title: "Backup", right: "view", Page: BackupPage },
  { name: "access", title: "Access", right: "administer", Page: AccessPage },
] as const;

const REPORT_MS = 5000;

interface FrameProps {
  readonly client: Client;
  readonly me: Identity;
  /** The last question to the node has failed. */
  readonly trouble: { readonly error: unknown; readonly sinceMs: number } | undefined;
  readonly logOut: (() => void) | undefined;
}

export function Frame({ client, me, trouble, logOut }: FrameProps): JSX.Element {
  const [question, ask] = useState<Question>();
  const [report, setReport] = useState<string>();
  const [changes, setChanges] = useState(0);
  const session: Session = { client, manager: client.manager, me, may: rightsOf(me), changes, ask };
  const cluster = useCluster(session);
  const [, name, section, ...rest] = useHash().split("/");
  const pages = PAGES.filter(({ right }) => session.may[right]);
  // The page of a node belongs to that of all nodes.
  const isNode = name === "node" && session.may.view;
  const page = pages.find((each) => each.name === (isNode ? "shards" : name)) ?? pages[0];
  const Page = isNode ? NodePage : page?.Page;
  const place = isNode ? `node ${section}` : page?.name;
  const health = cluster.layout.value?.health;
  const openJobs = cluster.jobs.value?.filter(isOpen).length ?? 0;
  const main = useRef<HTMLElement>(null);

  useEffect(() => {
    document.title = page === undefined ? "Basalt" : `${page.title} · Basalt`;
    scrollTo(0, 0);
  }, [place]);
  useEffect(() => {
    const timer = setTimeout(() => setReport(undefined), REPORT_MS);
    return () => clearTimeout(timer);
  }, [changes]);
  const done = (text: string): void => {
    ask(undefined);
    setReport(text);
    setChanges((count) => count + 1);
  };

  return (
    <SessionContext.Provider value={session}>
      <button class="button skip" onClick={() => main.current!.focus()}>
        Skip to the page
      </button>
      <div class="frame">
        <header class="rail">
          <Brand />
          <nav aria-label="Pages">
            {pages.map((each) => (
              <a key={each.name} href={`#/${each.name}`} aria-current={each === page ? "page" : undefined}>
                <Icon name={each.name} />
                <span>
                  {each.title}
                  {"rest" in each && <span class="wide-only">{each.rest}</span>}
                </span>
                {each.name === "jobs" && openJobs > 0 && <span class="count">{openJobs}</span>}
              </a>
            ))}
          </nav>
          <Account me={me} logOut={logOut} />
        </header>
        <div>
          {trouble && <Notice node={me.node} {...trouble} />}
          <main ref={main} tabindex={-1} class={trouble && "stale"}>
            {health?.status === "unhealthy" && page?.name !== "overview" && (
              <Outage summary={health.summary} />
            )}
            <Contained key={place}>
              {Page ? (
                <Page cluster={cluster} section={section} rest={rest} />
              ) : (
                <Empty
                  title="Nothing to show"
                  text="This user has no role and no access to data. An admin can give it either."
                />
              )}
            </Contained>
          </main>
        </div>
      </div>
      {question && <Confirmation question={question} done={done} close={() => ask(undefined)} />}
      <div class="toast" role="status">
        {report && <p key={changes}>{report}</p>}
      </div>
    </SessionContext.Provider>
  );
}

function Account({ me, logOut }: Pick<FrameProps, "me" | "logOut">): JSX.Element {
  return (
    <footer>
      <div class="who">
        <strong>{me.username}</strong>
        <span class="soft">
          {me.roles[0] ?? "user"} · node {me.node}
        </span>
      </div>
      <button class="button plain" title="Switch between light and dark" onClick={switchTheme}>
        <Icon name="theme" />
      </button>
      {logOut && (
        <button class="button plain" title="Log out" onClick={logOut}>
          <Icon name="leave" />
        </button>
      )}
    </footer>
  );
}

function Notice({ node, error, sinceMs }: FrameProps["trouble"] & { node: string }): JSX.Element {
  return (
    <div class="offline" role="alert">
      <Icon name="alert" />
      <p>
        <strong>
          Node {node} {isSilence(error) ? "has stopped answering." : `refuses the console. ${explain(error)}`}
        </strong>{" "}
        You see the cluster as it was at {clockTime(sinceMs, true)}. The console keeps trying, and every other
        node serves it too.
      </p>
    </div>
  );
}

/** Explains why a page is slow or empty. */
function Outage({ summary }: { summary: string }): JSX.Element {
  return (
    <div class="problem" role="status">
      <Icon name="alert" />
      <p>
        {summary} <a href="#/overview">See what to do</a>
      </p>
    </div>
  );
}

/** A page that fails says so, and leaves the others usable. */
function Contained({ children }: Parent): ComponentChildren {
  const error: unknown = useErrorBoundary((error) => reportError(error))[0];
  return error === undefined ? children : <Problem error={`This page cannot be shown: ${explain(error)}`} />;
}

/** `#/page/section` */
function useHash(): string {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = (): void => setHash(location.hash);
    addEventListener("hashchange", follow);
    follow();
    return () => removeEventListener("hashchange", follow);
  }, []);
  return hash;
}
