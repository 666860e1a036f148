import type { FeatureContext } from '../../built-in-model.ts';
import type { ExtensionFor } from '../../core/feature.ts';
import { analysisOf } from './error-analysis.ts';
import type { analysisOperations } from './operations.ts';

export function startAnalysis({ model }: FeatureContext): ExtensionFor<typeof analysisOperations> {
  const { init, compiled, tables, rows, evaluator } = model;
  const options = { name: init.spec.task, task: compiled.task, evaluator, table: tables.shared, rows };
  return { handlers: (core) => ({ analyze: (snapshot) => analysisOf(core.weightsOf(snapshot), options) }) };
}
