// A new customer in each iteration, from the registration to the first check.
import { checkAccess, createTenant, deleteTenant, issueToken, share } from "./lib/api.js";
import { loadOptions } from "./lib/options.js";

export const options = loadOptions(1, ["control", "engine"]);

export default async function () {
  const tenant = await createTenant();
  try {
    const token = await issueToken(tenant);
    const [id] = await share(token, 1);
    await checkAccess(token, id);
  } finally {
    await deleteTenant(tenant);
  }
}
