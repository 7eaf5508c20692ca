// The parts of k6's modules that the load tests use.
import { getRandomValues } from "node:crypto";

export const samples = {};

class Metric {
  constructor(name) {
    this.values = samples[name] = [];
  }

  add(value) {
    this.values.push(Number(value));
  }
}

export { Metric as Rate, Metric as Trend };

const checks = new Metric("checks");

export function check(value, conditions) {
  const results = Object.values(conditions).map((holds) => holds(value));
  results.forEach((result) => checks.add(result));
  return results.every(Boolean);
}

export const randomBytes = (length) => getRandomValues(new Uint8Array(length)).buffer;

export default {
  async asyncRequest(method, url, body, { headers, cookies }) {
    const cookie = Object.entries(cookies).map(([name, { value }]) => `${name}=${value}`);
    const start = performance.now();
    const response = await fetch(url, { method, body, headers: { ...headers, cookie: cookie.join("; ") } });
    const received = response.headers.getSetCookie().map((line) => line.split(/[=;]/));
    return {
      status: response.status,
      body: await response.text(),
      cookies: Object.fromEntries(received.map(([name, value]) => [name, [{ value }]])),
      timings: { duration: performance.now() - start },
    };
  },
};

// Node's hook for imports.
export const resolve = (name, context, next) => next(/^k6(\/|$)/.test(name) ? import.meta.url : name, context);
