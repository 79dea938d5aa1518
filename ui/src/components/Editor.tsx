import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { codeFolding, foldGutter, HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { unifiedMergeView } from "@codemirror/merge";
import { searchKeymap } from "@codemirror/search";
import { EditorState } from "@codemirror/state";
import { EditorView, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useEffect, useRef, type ReactElement } from "react";
import "../styles/editor.css";

const highlighting = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--muted)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--accent)" },
]);

export interface EditorProps {
  label: string;
  text: string;
  /** Makes the text editable, and marks the changes. */
  onChange?: (text: string) => void;
}

/** Shows JSON. While it is editable, `text` must not change. */
export default function Editor({ label, text, onChange }: EditorProps): ReactElement {
  const parent = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const initial = useRef({ label, text, onChange });
  useEffect(() => {
    const { label, text, onChange } = initial.current;
    const editing = [
      history(),
      unifiedMergeView({ original: text, mergeControls: false }),
      EditorView.updateListener.of((update) => update.docChanged && onChange?.(update.state.doc.toString())),
    ];
    view.current = new EditorView({
      parent: parent.current ?? undefined,
      doc: text,
      extensions: [
        lineNumbers(),
        codeFolding(),
        foldGutter(),
        json(),
        syntaxHighlighting(highlighting),
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
        onChange ? editing : EditorState.readOnly.of(true),
      ],
    });
    return () => view.current?.destroy();
  }, []);
  useEffect(() => {
    const doc = view.current?.state.doc;
    if (initial.current.onChange || !doc || doc.toString() === text) return;
    const scroller = view.current?.scrollDOM;
    const top = scroller?.scrollTop;
    view.current?.dispatch({ changes: { from: 0, to: doc.length, insert: text } });
    scroller?.scrollTo({ top });
  }, [text]);
  return <div ref={parent} className="editor" />;
}
