import { useEffect, useRef } from "react";
import { singleKeys } from "./preferences";

function isTyping({ target }: KeyboardEvent): boolean {
  const inputs =
    "input:not([type=checkbox]), textarea, select, [contenteditable], [role=dialog], [role=menu]";
  return target instanceof Element && target.closest(inputs) !== null;
}

/** Calls the handler of a key that is pressed outside of fields and dialogs. */
export function useKeys(handlers: Record<string, (() => void) | undefined>): void {
  const current = useRef(handlers);
  useEffect(() => void (current.current = handlers));
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const handler = current.current[event.key];
      const isTurnedOff = event.key.length === 1 && singleKeys.get() === "off";
      if (!handler || isTurnedOff || event.ctrlKey || event.metaKey || event.altKey || isTyping(event))
        return;
      event.preventDefault();
      handler();
    };
    document.addEventListener("keydown", onKeyDown);
    return () => document.removeEventListener("keydown", onKeyDown);
  }, []);
}
