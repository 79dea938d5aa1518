import { createStore } from "../api/store";

export const toast = createStore("");
let timer: number | undefined;

/** Shows a short confirmation. Errors belong where they occur. */
export function announce(text: string): void {
  toast.set(text);
  clearTimeout(timer);
  timer = window.setTimeout(() => toast.set(""), 4000);
}
