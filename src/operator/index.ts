// The operator. Each kind has a folder: plan.ts decides what to change, children/ builds the objects, status.ts computes the
// status, and controller.ts connects them to the API server. Optional features have folders too: see context/feature.ts and
// start/features.ts. docs/architecture.md lists all folders in the order in which they may import each other.
// The command line uses startOperator, gpuCheckPod and limitFixes, and the tests of the chart use the RBAC rules.

export { gpuCheckPod } from './node/children/gpu-check-pod.ts';
export { limitFixes } from './node/limit-fixes.ts';
export { type RunningOperator, startOperator } from './operator.ts';
export { CLUSTER_RULES, NAMESPACED_RULES, OWN_RULES, type PolicyRule } from './rbac.ts';
export type { Limit } from './reconcile/limit-range.ts';
export type { OperatorOptions } from './start/options.ts';
