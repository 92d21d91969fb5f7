// The routes that every driver's service has. harness.py describes them.

import type { Reply, Routes } from './http.js';

export type Query = (sql: string, parameters: unknown[]) => Promise<unknown[]>;
export type Driver = {
  query: Query;
  transaction: (isolation: string, work: (query: Query) => Promise<Reply>) => Promise<Reply>;
  /** Uses the rarer parts of the protocol, and returns what it saw. */
  tour: () => Promise<unknown>;
};
export type Work = { statements: string[]; isolation?: string };

export function sqlstate(error: unknown): string | undefined {
  return (error as { code?: string }).code;
}

export async function runStatements(driver: Driver, { statements, isolation }: Work): Promise<Reply> {
  async function work(query: Query): Promise<Reply> {
    for (const sql of statements) {
      const rows = await query(sql, sql.includes('$1') ? [1] : []);
      if (rows.length === 0) return { status: 409 };
    }
    return { status: 201 };
  }
  try {
    return await (isolation ? driver.transaction(isolation, work) : work(driver.query));
  } catch (error) {
    if (sqlstate(error) === '40001') return { status: 409 };
    throw error;
  }
}

export function routesOf(driver: Driver): Routes {
  return {
    '/statements': (request) => runStatements(driver, request.json()),
    '/values': async (request) => {
      await driver.query(request.text, [-7, "it's é", true, 1.5, Buffer.from([0, 255]), [1, 2]]);
      return { status: 201 };
    },
    '/tour': async () => ({ status: 200, body: await driver.tour() }),
  };
}
