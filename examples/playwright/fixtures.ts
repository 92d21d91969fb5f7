// Playwright's `test` with the `shop` fixture. A project that has its own `test` extends that with `shopFixtures`.
import { test as base } from '@playwright/test';
import { shopFixtures, type ShopFixtures } from './shop.js';

export { expect } from '@playwright/test';
export const test = base.extend<ShopFixtures>(shopFixtures);
