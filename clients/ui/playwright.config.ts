import { defineConfig } from "@playwright/test";

export default defineConfig({
  testDir: "e2e",
  globalSetup: "./e2e/setup.ts",
  // The tests share one cluster.
  workers: 1,
  reporter: "list",
  timeout: 300_000,
  expect: { timeout: 60_000 },
  use: {
    viewport: { width: 1440, height: 900 },
    actionTimeout: 60_000,
    screenshot: "only-on-failure",
    launchOptions: { executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium" },
  },
  projects: [
    { name: "journey", testMatch: "journey.spec.ts" },
    { name: "screens", testMatch: "screens.spec.ts" },
    {
      name: "actions",
      testMatch: [
        "actions.spec.ts",
        "projects.spec.ts",
        "providers.spec.ts",
        "forms.spec.ts",
        "edit.spec.ts",
      ],
    },
    { name: "catalog", testMatch: "catalog.spec.ts" },
    { name: "faults", testMatch: ["faults.spec.ts", "status.spec.ts"] },
    { name: "speed", testMatch: "speed.spec.ts" },
    { name: "access", testMatch: "access.spec.ts" },
    // It replaces the cluster with a new server, so it comes last.
    { name: "production", testMatch: "production.spec.ts" },
  ],
});
