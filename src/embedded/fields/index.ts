// Functions on objects and their schemas: defaults, pruning, validation, patches, server-side apply and field ownership. All are
// pure. The type Schema is in resource.ts. Error messages are those of the Kubernetes API server.

export { apply } from './apply.ts';
export { checkConfiguration } from './configuration.ts';
export { applyConflict } from './owners/conflicts.ts';
export { keepTimestamps, updateManagedFields } from './owners/track.ts';
export { jsonPatch } from './patches/json-patch.ts';
export { mergePatch } from './patches/merge-patch.ts';
export { strategicPatch } from './patches/strategic-patch.ts';
export { check } from './schema/check.ts';
export { applyDefaults } from './schema/defaults.ts';
export { duplicateCauses } from './schema/duplicates.ts';
export { prune } from './schema/prune.ts';
