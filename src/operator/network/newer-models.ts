import type { ModelSpec } from '../../api/index.ts';
import type { Charter } from '../../network/membership/index.ts';

/**
 * An opened charter as its operator wrote it, with the models that only a newer release can read. After a rollback they must be passed on,
 * since validators drop the versions of a model that leaves the charter.
 */
export function withNewerModels({ unreadable = [], ...charter }: Charter): Charter {
  const newer = unreadable.map(({ rawSpec, message: _, ...model }) => ({ ...model, spec: rawSpec as ModelSpec }));
  return { ...charter, models: [...charter.models, ...newer] };
}
