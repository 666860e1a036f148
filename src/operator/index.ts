// The operator. Each kind has a folder: plan.ts decides what to change, children/ builds the objects, status.ts computes the
// status, and controller.ts connects them to the API server. network/ has the charters, the authority key
// and the reports of validators. audit/, chain/, jobs/, joint/ and privacy/ are optional features: see feature.ts and start/features.ts.
// The command line uses startOperator and gpuCheckPod, and the tests of the chart use the RBAC rules.

export { gpuCheckPod } from './node/children/gpu-check-pod.ts';
export { type RunningOperator, startOperator } from './operator.ts';
export { CLUSTER_RULES, NAMESPACED_RULES, OWN_RULES, type PolicyRule } from './rbac.ts';
export type { OperatorOptions } from './start/options.ts';
