// A service with Prisma and its driver adapter. Each sale adds a note.

import { PrismaPg } from '@prisma/adapter-pg';
import { serve } from '../node/src/http.js';
import { PrismaClient } from './dist/prisma/client.js';

const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });

serve({
  '/broken': () =>
    prisma.$transaction(async (tx) => {
      const { amount } = await tx.stock.findUniqueOrThrow({ where: { id: 1 } });
      if (amount < 1) return { status: 409 };
      await tx.stock.update({ where: { id: 1 }, data: { amount: amount - 1 } });
      await tx.note.create({ data: { body: 'sold' } });
      return { status: 201 };
    }),
  '/fixed': () =>
    prisma.$transaction(async (tx) => {
      const taken = await tx.stock.updateMany({ where: { id: 1, amount: { gt: 0 } }, data: { amount: { decrement: 1 } } });
      if (taken.count === 0) return { status: 409 };
      await tx.note.create({ data: { body: 'sold' } });
      return { status: 201 };
    }),
});
