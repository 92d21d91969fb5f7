// Starts Interleave on a free port for the tests, and stops it afterwards.
import { defineConfig } from '@playwright/test';

const program: string = process.env.INTERLEAVE_BIN ?? 'interleave';

export default defineConfig({
  testDir: 'tests',
  // Each test has a shop of its own.
  fullyParallel: true,
  expect: { timeout: 15_000 },
  webServer: {
    command: `"${program}" serve --listen 127.0.0.1:0 --data .interleave-data`,
    // Playwright stores the named group in the environment, as INTERLEAVE_URL.
    wait: { stdout: /listens on (?<interleave_url>http:\S+)/ },
    gracefulShutdown: { signal: 'SIGTERM', timeout: 10_000 },
  },
  use: {
    baseURL: process.env.INTERLEAVE_URL,
    // Animations cost time that parallel tests need.
    contextOptions: { reducedMotion: 'reduce' },
    // Without this variable, the browser is that of `npx playwright install chromium`.
    launchOptions: { executablePath: process.env.INTERLEAVE_CHROMIUM },
  },
});
