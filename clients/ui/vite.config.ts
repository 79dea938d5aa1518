import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import license, { type Dependency } from "rollup-plugin-license";
import { defineConfig, type Plugin } from "vitest/config";

// React Aria has its few messages in over thirty languages, and the UI is English.
function englishOnly(): Plugin {
  const translation = /[/\\]intl[/\\].*[a-z]{2}-[A-Z]{2}\.(m?js|json)$/;
  return {
    name: "english-only",
    enforce: "pre",
    load: (id) => (translation.test(id) && !id.includes("en-US") ? "export default undefined" : null),
  };
}

// The plugin finds only scripts, and the fonts come in through CSS.
function licensesOf(dependencies: Dependency[]): string {
  const fonts = ["inter", "jetbrains-mono"].map((name) =>
    readFileSync(`node_modules/@fontsource-variable/${name}/LICENSE`, "utf8"),
  );
  return [...dependencies.map((each) => each.text()), ...fonts].join("\n\n---\n\n");
}

// CMake builds a copy of this folder, and names the manual's.
const docs = resolve(process.env.DROVER_DOCS ?? "../../docs");

export default defineConfig({
  base: "/drover/ui/",
  resolve: { alias: { "@docs": docs } },
  esbuild: { jsx: "automatic" },
  plugins: [
    englishOnly(),
    license({ thirdParty: { output: { file: "dist/licenses.txt", template: licensesOf } } }),
  ],
  build: {
    target: "es2022",
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700,
    rollupOptions: {
      // The "use client" directives of libraries mean nothing without a server that renders.
      onwarn: (warning, warn) => warning.code === "MODULE_LEVEL_DIRECTIVE" || warn(warning),
    },
  },
  server: {
    fs: { allow: [".", docs] },
    proxy: {
      "^/(v1\\.|drover/(?!ui))": {
        target: { socketPath: process.env.DROVER_SOCKET ?? "/run/drover-lab/lab/1/drover.sock" } as never,
        ws: true,
        configure: (proxy) => proxy.on("proxyReqWs", (request) => request.removeHeader("origin")),
      },
    },
  },
  test: { include: ["src/**/*.test.ts"] },
});
