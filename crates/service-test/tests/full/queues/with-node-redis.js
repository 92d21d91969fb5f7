// A service that sells the last item under a lock, with node-redis.
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import pg from "pg";
import { createClient } from "redis";

const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
const redis = await createClient({ url: process.env.REDIS_URL }).connect();
const pool = new pg.Pool();

createServer(async (_, response) => {
  const token = randomUUID();
  if (await redis.set("lock", token, { NX: true, PX: 5000 })) {
    const stock = await pool.query("select from stock where id = 1 and amount > 0");
    if (stock.rowCount > 0) {
      await pool.query("with taken as (update stock set amount = 0 where id = 1) insert into sale values (1)");
    }
    await redis.eval(RELEASE, { keys: ["lock"], arguments: [token] });
  }
  response.end();
}).listen(Number(process.env.PORT), "127.0.0.1");
