// A service that calls `findCreateFind` in a transaction, with the release of Sequelize that RELEASE names.

import { createRequire } from 'node:module';
import { serve } from '../node/src/http.js';

const { Sequelize, DataTypes } = createRequire(import.meta.url)(`sequelize-${process.env.RELEASE}`);
const sequelize = new Sequelize(process.env.DATABASE_URL, { logging: false });
const columns = { id: { type: DataTypes.TEXT, primaryKey: true } };
const inbox = sequelize.define('inbox', columns, { tableName: 'inbox', timestamps: false });

serve({
  '/find-or-create': async () => {
    await sequelize.transaction((transaction: unknown) => inbox.findCreateFind({ where: { id: 'a' }, transaction }));
    return { status: 200 };
  },
});
