// Compares two files of `k6 run --summary-export`. Exits with 1 if the second is slower, and with 2 if it cannot compare them.
// Usage: node compare.js BASELINE SUMMARY
import { existsSync, readFileSync } from "node:fs";

// A time may grow by a fifth, plus 5 ms for the network's jitter.
const limit = (milliseconds) => 1.2 * milliseconds + 5;

function stop(message) {
  console.error(`error: ${message}`);
  process.exit(2);
}

const files = process.argv.slice(2);
if (!existsSync(files[0])) stop(`there is no baseline. If this run is a good one, commit ${files[1]} as ${files[0]}.`);
const [baseline, current] = files.map((file) => JSON.parse(readFileSync(file, "utf8")).metrics);
// Only metrics of the services under test: the others have a few requests of the setup.
const services = ["engine", "control"].filter((service) => baseline[`${service}_errors`]?.thresholds);
if (services.length === 0) stop(`${files[0]} has no results. Replace it.`);
for (const service of services) {
  for (const statistic of ["med", "p(95)", "p(99)"]) {
    const [before, after] = [baseline, current].map((metrics) => metrics[`${service}_duration`]?.[statistic]);
    if (!(before > 0 && after > 0)) stop(`a run has no ${statistic} of ${service}. Compare runs of the same test.`);
    const isSlower = after > limit(before);
    console.log(`${isSlower ? "slower" : "ok    "} ${service} ${statistic}: ${before.toFixed(1)} ms -> ${after.toFixed(1)} ms`);
    if (isSlower) process.exitCode = 1;
  }
}
