// The dashboard's shop as its browser tests use it.
import { AxeBuilder } from '@axe-core/playwright';
import type { Page } from '@playwright/test';
import { Shop, shopFixtures, type Row, type ShopFixtures, type Status, type Table } from '../../examples/playwright/shop.js';
import { expect, test as base, type Lab } from './lab.js';

export type { Row, Status };

/** Our `test`, with the `shop` fixture that users copy from examples/playwright. */
export const test = base.extend<ShopFixtures>(shopFixtures);

const WCAG: string[] = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];

export async function isLive(page: Page): Promise<void> {
  await expect(page.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
}

export async function open(lab: Lab, query: string): Promise<void> {
  await lab.open(`/dashboard?${query}`);
  await isLive(lab.page);
}

export async function systemPath(page: Page): Promise<string> {
  return (await Shop.shownOn(page)).path;
}

export async function status(page: Page): Promise<Status> {
  return (await Shop.shownOn(page)).status();
}

/** The status once the effects of all triggers have been audited. */
export async function settled(page: Page): Promise<Status> {
  return (await Shop.shownOn(page)).idle();
}

export async function rows(page: Page, table: Table): Promise<Row[]> {
  return (await Shop.shownOn(page)).rows(table);
}

export async function violations(page: Page): Promise<string[]> {
  const found = await new AxeBuilder({ page }).withTags(WCAG).analyze();
  return found.violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => `${id}: ${target.join(' ')}`));
}

/** A shop runs on for ten minutes, and would slow the tests after it. */
export async function stopShop(page: Page): Promise<void> {
  const id = await page.evaluate(() => document.querySelector<HTMLElement>('[data-system]')?.dataset.system);
  if (id) await page.request.delete(`/api/v1/systems/${id}`);
}

/** Makes the page believe that its tab was hidden, or shown again. */
export function setHidden(page: Page, isHidden: boolean): Promise<void> {
  return page.evaluate((value) => {
    if (value) Object.defineProperty(document, 'hidden', { value, configurable: true });
    else Reflect.deleteProperty(document, 'hidden');
    document.dispatchEvent(new Event('visibilitychange', { bubbles: true }));
  }, isHidden);
}
