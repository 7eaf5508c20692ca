// Generated from observability/slos/ by `make docs`. Do not edit.
export const thresholds = {
  control: { control_errors: ["rate<=0.001"] },
  engine: { engine_errors: ["rate<=0.001"], engine_duration: ["p(99)<=200"] },
};
