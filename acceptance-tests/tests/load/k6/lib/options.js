import { thresholds } from "./thresholds.js";

/**
 * A steady phase, and a spike at twice the rate. The rate does not drop when the services get slow.
 * @param {number} defaultRate iterations a second
 * @param {(keyof typeof thresholds)[]} services those whose SLOs apply
 * @returns {import("k6/options").Options}
 */
export function loadOptions(defaultRate, services) {
  const rate = Number(__ENV.RATE || defaultRate);
  const stages = [rate, 2 * rate].flatMap((target) => [
    { target, duration: "1m" },
    { target, duration: "4m" },
  ]);
  return {
    scenarios: { load: { executor: "ramping-arrival-rate", startRate: 1, preAllocatedVUs: 4 * rate, stages } },
    // `checks` also fails for 401 and 429, which no SLO counts.
    thresholds: Object.assign({ checks: ["rate>=0.999"] }, ...services.map((service) => thresholds[service])),
    summaryTrendStats: ["med", "p(95)", "p(99)"],
  };
}
