import type { FeatureContext } from '../../built-in-model.ts';
import type { ExtensionFor } from '../../core/feature.ts';
import type { userOperations } from './operations.ts';
import { UserRowsChecker } from './user-rows.ts';

export function startUsers({ model }: FeatureContext): ExtensionFor<typeof userOperations> {
  const checker = new UserRowsChecker({
    model: model.init.name,
    table: model.rows.own ?? model.tables.shared,
    scaling: model.rows.scaling,
    targetScaling: model.compiled.task.output.scaling,
    vocabulary: model.rows.vocabulary,
  });
  return {
    handlers: (core) => ({
      frame: (maxBytes) => core.participant.frame(maxBytes),
      blend: (bytes, terms) => core.participant.blend(bytes, terms),
      adopt(bytes) {
        core.forgetEvaluation();
        core.participant.adopt(bytes);
      },
      lend(rows) {
        const isEmpty = rows === undefined || rows.labels.length === 0;
        model.trainingRows.lend(isEmpty ? undefined : checker.tableOf(rows));
      },
    }),
  };
}
