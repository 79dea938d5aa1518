// The user's part of docs, so that it matches this build and needs no connection to the internet.

import { useQuery } from "@tanstack/react-query";
import Markdown from "markdown-to-jsx/react";
import { useEffect, type ReactElement, type ReactNode } from "react";
import { Link } from "wouter";
import { useParameter } from "../app/location";
import { Body, Missing, Page } from "../components/Page";
import { Loaded } from "../components/states";
import { isWebLink } from "../model/catalog";
import { anchorOf, manualIndex, resolveLink, splitPage } from "../model/manual";
import "../styles/markdown.css";

const files = import.meta.glob<string>(
  ["@docs/{README,install}.md", "@docs/{guides,operations,migrate}/*.md"],
  { query: "?raw", import: "default" },
);
const loaders = new Map(
  Object.entries(files).map(([path, load]) => [path.replace(/^.*\/docs\/|\.md$/g, ""), load]),
);

function Anchor({ href = "", children }: { href?: string; children: ReactNode }): ReactElement {
  const [current] = useParameter("page", manualIndex);
  if (isWebLink(href))
    return (
      <a href={href} target="_blank" rel="noreferrer">
        {children}
      </a>
    );
  const { page, section } = resolveLink(current, href);
  if (!loaders.has(page)) return <span title="This page is in the source code.">{children}</span>;
  return <Link href={`/manual?page=${page}${section && `&section=${section}`}`}>{children}</Link>;
}

const options = {
  disableParsingRawHTML: true,
  slugify: anchorOf,
  overrides: { a: Anchor, img: () => null, table: { props: { tabIndex: 0 } } },
};

function Text({ page, body }: { page: string; body: string }): ReactElement {
  const [section] = useParameter("section");
  useEffect(() => document.getElementById(section)?.scrollIntoView(), [section]);
  return (
    <Body>
      <div className="readme manual">
        <Markdown options={options}>
          {page === manualIndex ? body.replace(/^## Reference\n[^]*/m, "") : body}
        </Markdown>
        <p className="muted">
          The reference pages and the tutorial are in the folder <code>docs</code> of the source code. On a
          server, see also <code>docker drover --help</code> and <code>man droverd.yml</code>.
        </p>
      </div>
    </Body>
  );
}

export default function Manual(): ReactElement {
  const [page] = useParameter("page", manualIndex);
  const load = loaders.get(page);
  const text = useQuery({
    queryKey: ["manual", page],
    queryFn: async () => splitPage((await load?.()) ?? ""),
    staleTime: Infinity,
  });
  if (!load) return <Missing kind="page" />;
  return (
    <Page title={text.data?.title ?? "Manual"}>
      <Loaded query={text}>{({ body }) => <Text key={page} page={page} body={body} />}</Loaded>
    </Page>
  );
}
