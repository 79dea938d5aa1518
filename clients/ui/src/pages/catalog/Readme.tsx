import Markdown from "markdown-to-jsx/react";
import type { ReactElement, ReactNode } from "react";
import { isWebLink } from "../../model/catalog";
import "../../styles/markdown.css";

function Heading({ children }: { children: ReactNode }): ReactElement {
  return <h3>{children}</h3>;
}

function Anchor({ href, children }: { href?: string; children: ReactNode }): ReactNode {
  if (!href || !isWebLink(href)) return children;
  return (
    <a href={href} target="_blank" rel="noreferrer">
      {children}
    </a>
  );
}

const options = {
  disableParsingRawHTML: true,
  forceBlock: true,
  overrides: {
    ...Object.fromEntries([1, 2, 3, 4, 5, 6].map((level) => [`h${level}`, Heading])),
    a: Anchor,
    img: ({ alt }: { alt?: string }) => alt,
    input: ({ checked }: { checked?: boolean }) => (checked ? "☑" : "☐"),
  },
};

/** Renders untrusted Markdown. HTML stays text, and an image becomes its description. */
export default function Readme({ text }: { text: string }): ReactElement {
  return (
    <div className="readme">
      <Markdown options={options}>{text}</Markdown>
    </div>
  );
}
