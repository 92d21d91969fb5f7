// The dashboard's shop as its browser tests use it.
import { AxeBuilder } from '@axe-core/playwright';
import type { Page } from '@playwright/test';
import { expect, type Lab } from './lab.js';

export type Row = Record<string, string | number | null>;
export type Status = { idle: boolean; counters: Record<string, number>; anomalies: Record<string, number>; protections: Record<string, string>; traffic: Record<string, number | null>; down: { cut: string[] } };

const WCAG: string[] = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];

export async function isLive(page: Page): Promise<void> {
  await expect(page.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
}

export async function open(lab: Lab, query: string): Promise<void> {
  await lab.open(`/dashboard?${query}`);
  await isLive(lab.page);
}

export async function systemPath(page: Page): Promise<string> {
  return `/api/v1/systems/${await page.getByTestId('dashboard').getAttribute('data-system')}`;
}

export async function status(page: Page): Promise<Status> {
  return (await page.request.get(await systemPath(page))).json();
}

/** The status once the effects of all triggers have been audited. */
export async function settled(page: Page): Promise<Status> {
  await expect.poll(async () => (await status(page)).idle).toBe(true);
  return status(page);
}

export async function rows(page: Page, table: string): Promise<Row[]> {
  return (await (await page.request.get(`${await systemPath(page)}/tables/${table}`)).json()).rows;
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
