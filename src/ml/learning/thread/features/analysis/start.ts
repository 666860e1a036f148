import type { Metrics } from '../../../../../api/index.ts';
import type { FeatureContext } from '../../built-in-model.ts';
import type { ExtensionFor } from '../../core/feature.ts';
import { analysisOf } from './error-analysis.ts';
import type { analysisOperations } from './operations.ts';

export function startAnalysis({ model }: FeatureContext): ExtensionFor<typeof analysisOperations> {
  const { init, compiled, tables, rows, evaluator } = model;
  let ofBase: Metrics | undefined;
  const metricsOfBase = (): Metrics => {
    // An adapter of zeros leaves the base as it is.
    ofBase ??= evaluator.evaluateFully(new Float32Array(compiled.layout.size), rows.test).metrics ?? {};
    return ofBase;
  };
  const options = { name: init.spec.task, task: compiled.task, evaluator, table: tables.shared, rows, metricsOfBase };
  return { handlers: (core) => ({ analyze: (snapshot) => analysisOf(core.weightsOf(snapshot), options) }) };
}
