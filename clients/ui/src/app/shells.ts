// The shells in the drawer, which stay open while the user navigates.

import { createStore } from "../api/store";

export interface Shell {
  key: number;
  container: string;
  name: string;
  user?: string;
  command?: string[];
}

/** No shell is shown while `active` is undefined. */
export const shells = createStore<{ all: Shell[]; active?: number }>({ all: [] });
let lastKey = 0;

export function openShell(shell: Omit<Shell, "key">): void {
  shells.set({ all: [...shells.get().all, { ...shell, key: ++lastKey }], active: lastKey });
}

export function showShell(active: number | undefined): void {
  shells.set({ ...shells.get(), active });
}

export function closeShell(key: number): void {
  const all = shells.get().all.filter((each) => each.key !== key);
  const { active } = shells.get();
  shells.set({ all, active: active === key ? all.at(-1)?.key : active });
}
