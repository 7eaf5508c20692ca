// Checks permissions that exist.
import { checkAccess, createTenant, deleteTenant, issueToken, share } from "./lib/api.js";
import { loadOptions } from "./lib/options.js";

// The engine allows 16 requests a second on one connection of the gateway.
export const options = loadOptions(8, ["engine"]);

export async function setup() {
  const tenant = await createTenant();
  const token = await issueToken(tenant);
  return { ...tenant, token, documents: await share(token, 100) };
}

/** @param {Awaited<ReturnType<typeof setup>>} data */
export default async function ({ token, documents }) {
  await checkAccess(token, documents[Math.floor(Math.random() * documents.length)]);
}

export const teardown = deleteTenant;
