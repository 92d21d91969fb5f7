// Runs incident-speed.ts with the settings of the frame measurements.
import { defineConfig } from '@playwright/test';
import frames from './frames.config.js';

export default defineConfig({ ...frames, testMatch: 'incident-speed.ts' });
