// Treats api.d.ts as the snapshot of types.ts: `npm run types` rewrites it, and a plain run compares it.
import { defineConfig } from '@playwright/test';
import config from './playwright.config.js';

export default defineConfig({ ...config, testDir: '.', testMatch: 'types.ts', snapshotPathTemplate: 'api.d.ts' });
