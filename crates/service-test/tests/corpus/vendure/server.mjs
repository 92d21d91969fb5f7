// Serves a Vendure shop from the folder that RELEASE names. `seed` creates its tables, and a lamp with five in stock.
import { createRequire } from "node:module";

const require = createRequire(new URL(`${process.env.RELEASE}/`, import.meta.url));
const vendure = require("@vendure/core");

const isSeeding = process.argv[2] === "seed";
const config = {
  apiOptions: { hostname: "127.0.0.1", port: Number(process.env.PORT) },
  authOptions: { tokenMethod: "bearer", superadminCredentials: { identifier: "admin", password: "only for the corpus" } },
  dbConnectionOptions: { type: "postgres", url: process.env.DATABASE_URL, synchronize: isSeeding },
  paymentOptions: { paymentMethodHandlers: [vendure.dummyPaymentHandler] },
  logger: new vendure.DefaultLogger({ level: vendure.LogLevel.Warn }),
};

async function seed(app) {
  await app.get(vendure.Populator).populateInitialData({
    defaultLanguage: "en",
    defaultZone: "Europe",
    countries: [{ code: "IE", name: "Ireland", zone: "Europe" }],
    taxRates: [{ name: "Standard", percentage: 20 }],
    shippingMethods: [{ name: "Post", price: 500 }],
    paymentMethods: [
      { name: "card", handler: { code: vendure.dummyPaymentHandler.code, arguments: [{ name: "automaticSettle", value: "true" }] } },
    ],
    collections: [],
  });
  const context = await app.get(vendure.RequestContextService).create({ apiType: "admin" });
  const translations = [{ languageCode: "en", name: "Lamp", slug: "lamp", description: "" }];
  const product = await app.get(vendure.ProductService).create(context, { translations });
  const variant = { productId: product.id, sku: "lamp", price: 1000, stockOnHand: 5, translations };
  await app.get(vendure.ProductVariantService).create(context, [variant]);
}

const app = await vendure.bootstrap(config);
if (isSeeding) {
  await seed(app);
  await app.close();
  process.exit(0);
}
