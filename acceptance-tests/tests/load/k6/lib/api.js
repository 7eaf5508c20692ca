// InferaDB's routes. Each function throws if the answer is not the expected one.
import { check } from "k6";
import { randomBytes } from "k6/crypto";
import http from "k6/http";
import { Rate, Trend } from "k6/metrics";

/** @typedef {{ session: string, organization: string, vault: string }} Tenant */

const metrics = {
  engine: { errors: new Rate("engine_errors"), duration: new Trend("engine_duration", true) },
  control: { errors: new Rate("control_errors"), duration: new Trend("control_duration", true) },
};

/**
 * @param {string} method
 * @param {string} path
 * @param {object | null} body
 * @param {{ session?: string, token?: string }} credentials
 */
async function send(method, path, body, { session, token }) {
  if (!__ENV.BASE_URL) throw new Error("BASE_URL is not set. Pass `--env BASE_URL=https://PUBLIC_NAME`.");
  const name = `${method} ${path.replace(/\/\d+/g, "/ID")}`;
  const response = await http.asyncRequest(method, __ENV.BASE_URL + path, body && JSON.stringify(body), {
    headers: { "Content-Type": "application/json", ...(token ? { Authorization: `Bearer ${token}` } : {}) },
    cookies: session ? { infera_session: { value: session, replace: true } } : {},
    tags: { name },
    timeout: "10s",
  });
  const service = path.startsWith("/access/") ? metrics.engine : metrics.control;
  service.errors.add(response.status === 0 || response.status >= 500);
  service.duration.add(response.timings.duration);
  if (!check(response, { [name]: ({ status }) => status >= 200 && status < 300 })) {
    throw new Error(`${name} answered ${response.status}`);
  }
  return response;
}

/**
 * IDs are JSON numbers above 2^53, which JSON.parse would round.
 * @param {{ body: unknown }} response
 */
function parse(response) {
  return JSON.parse(String(response.body).replace(/("\w*id":\s*)(\d+)/g, '$1"$2"'));
}

function random() {
  return Array.from(new Uint8Array(randomBytes(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** @returns {Promise<Tenant>} a new user with a vault, and a client that can sign its tokens */
export async function createTenant() {
  const name = "load-test";
  const account = { name, email: `${random()}@load-test.invalid`, password: random() };
  const user = await send("POST", "/control/v1/auth/register", account, {});
  const session = user.cookies.infera_session[0].value;
  const organization = `/control/v1/organizations/${parse(user).default_organization_id}`;
  const { vault } = parse(await send("POST", `${organization}/vaults`, { name }, { session }));
  const { client } = parse(await send("POST", `${organization}/clients`, { name }, { session }));
  await send("POST", `${organization}/clients/${client.id}/certificates`, { name }, { session });
  return { session, organization, vault: vault.id };
}

/** @param {Tenant} tenant */
export async function deleteTenant({ session, organization, vault }) {
  await send("POST", `/control/v1/tokens/revoke/vault/${vault}`, {}, { session });
  for (const path of [`${organization}/vaults/${vault}`, organization, "/control/v1/users/me"]) {
    await send("DELETE", path, null, { session });
  }
}

/**
 * @param {Tenant} tenant
 * @returns {Promise<string>} a token for one hour
 */
export async function issueToken({ session, organization, vault }) {
  const request = { requested_role: "write", access_token_ttl: 3600 };
  return parse(await send("POST", `${organization}/vaults/${vault}/tokens`, request, { session })).access_token;
}

/**
 * Lets Alice view new documents, and returns their IDs.
 * @param {string} token
 * @param {number} count
 */
export async function share(token, count) {
  const documents = Array.from({ length: count }, random);
  const relationships = documents.map((id) => ({ resource: `document:${id}`, relation: "viewer", subject: "user:alice" }));
  await send("POST", "/access/v1/relationships/write", { relationships }, { token });
  return documents;
}

/**
 * Only check shared documents: the engine answers a denial with 500.
 * @param {string} token
 * @param {string} id
 */
export async function checkAccess(token, id) {
  const request = { subject: { type: "user", id: "alice" }, action: { name: "viewer" }, resource: { type: "document", id } };
  const answer = parse(await send("POST", "/access/v1/evaluation", request, { token }));
  check(answer, { "access is allowed": ({ decision }) => decision === true });
}
