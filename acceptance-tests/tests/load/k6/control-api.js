// Requests tokens, as every client does regularly. Each needs a session, a signature and a write.
import { createTenant, deleteTenant, issueToken } from "./lib/api.js";
import { loadOptions } from "./lib/options.js";

export const options = loadOptions(2, ["control"]);
export const setup = createTenant;
export default issueToken;
export const teardown = deleteTenant;
