// Runs five iterations of a load test without k6, and prints what `--summary-export` would write. It is for the tests of this
// repository: after the setup, it prints `ready` and waits for the end of its input, so that they can break the services.
// Usage: node run.js SCRIPT
import { register } from "node:module";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { samples } from "./k6.js";

register("./k6.js", import.meta.url);
globalThis.__ENV = process.env;
const test = await import(pathToFileURL(process.argv[2]));

// k6 passes the data as JSON, and continues after an iteration has thrown.
const data = JSON.parse(JSON.stringify((await test.setup?.()) ?? null));
console.log("ready");
await text(process.stdin);
for (const step of [...Array(5).fill(test.default), test.teardown]) {
  await step?.(data).catch((error) => console.error(error.message));
}

function statistic(name, values) {
  if (name === "rate") return values.filter(Boolean).length / values.length;
  const percent = name === "med" ? 50 : Number(/^p\(([\d.]+)\)$/.exec(name)[1]);
  return values.toSorted((a, b) => a - b)[Math.ceil((percent / 100) * values.length) - 1];
}

const metrics = {};
for (const [name, values] of Object.entries(samples)) {
  metrics[name] = Object.fromEntries(test.options.summaryTrendStats.map((kind) => [kind, statistic(kind, values)]));
}
for (const [name, thresholds] of Object.entries(test.options.thresholds)) {
  const isCrossed = (threshold) => {
    const [, kind, operator, limit] = /^(.+)([<>])=([\d.]+)$/.exec(threshold);
    const value = statistic(kind, samples[name]);
    return operator === "<" ? value > Number(limit) : value < Number(limit);
  };
  metrics[name].thresholds = Object.fromEntries(thresholds.map((threshold) => [threshold, isCrossed(threshold)]));
}
console.log(JSON.stringify({ metrics }));
