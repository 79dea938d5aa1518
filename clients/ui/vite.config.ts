import { appendFileSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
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

const licenses = "licenses.txt";

// Vite lists only the licenses of scripts, and the fonts come in through CSS.
function fontLicenses(): Plugin {
  return {
    name: "font-licenses",
    writeBundle({ dir }) {
      for (const font of ["@fontsource-variable/inter", "@fontsource-variable/jetbrains-mono"]) {
        const text = readFileSync(`node_modules/${font}/LICENSE`, "utf8");
        appendFileSync(`${dir}/${licenses}`, `\n## ${font}\n\n${text}`);
      }
    },
  };
}

// CMake builds a copy of this folder, and names the manual's.
const docs = resolve(process.env.DROVER_DOCS ?? "../../docs");

export default defineConfig({
  base: "/drover/ui/",
  resolve: { alias: { "@docs": docs } },
  plugins: [englishOnly(), fontLicenses()],
  build: {
    target: "es2022",
    license: { fileName: licenses },
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700,
    // The "use client" directives of libraries mean nothing without a server that renders.
    rolldownOptions: { checks: { moduleLevelDirective: false } },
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
