// Runs dashboard-frames.ts with the settings of the other frame measurements.
import { defineConfig } from '@playwright/test';
import frames from './frames.config.js';

export default defineConfig({ ...frames, testMatch: 'dashboard-frames.ts', timeout: 3_600_000 });
