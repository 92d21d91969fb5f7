// Serves Better Auth with its organization plugin, from the folder that RELEASE names. `migrate` creates its tables.
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

const require = createRequire(new URL(`${process.env.RELEASE}/`, import.meta.url));
const load = (name) => import(pathToFileURL(require.resolve(name)));

const { Pool } = require("pg");
const { organization } = await load("better-auth/plugins/organization");

const options = {
  baseURL: "http://auth.test",
  secret: "a secret that only the corpus uses, of enough length",
  database: new Pool({ connectionString: process.env.DATABASE_URL }),
  emailAndPassword: { enabled: true },
  telemetry: { enabled: false },
  plugins: [
    organization({
      async sendInvitationEmail({ id, email }) {
        const mail = { to: email, link: `http://auth.test/invitations/${id}` };
        await fetch(process.env.MAIL_URL, { method: "POST", body: JSON.stringify(mail) });
      },
    }),
  ],
};

if (process.argv[2] === "migrate") {
  const { getMigrations } = await load(process.env.MIGRATIONS);
  await (await getMigrations(options)).runMigrations();
  await options.database.end();
} else {
  const { betterAuth } = await load("better-auth");
  const { toNodeHandler } = await load("better-auth/node");
  createServer(toNodeHandler(betterAuth(options))).listen(process.env.PORT, "127.0.0.1");
}
