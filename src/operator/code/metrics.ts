import { everyAgeOf, isTrue } from '../../api/index.ts';
import type { Gauges } from '../metrics/gauges.ts';
import { type ModelSeries, OF_MODEL } from '../model/metrics.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';

/** A round of code can take hours, so alerts cannot tell from the clock whether an update or a version is late. */
export function codeMetrics(gauges: Gauges): ModelSeries {
  const training = gauges.add({
    name: 'murmuration_model_code_training_bool',
    help: '1 if the code of a model is training a round within its time limit, else 0. Absent without code.',
    labels: OF_MODEL,
  });
  const overdue = gauges.add({
    name: 'murmuration_model_code_version_overdue_bool',
    help: '1 if the code has trained more than versions.everyAge rounds since the newest version, else 0. Absent without code.',
    labels: OF_MODEL,
  });
  return (show, labels, model) => {
    if (model.spec.code === undefined) return;
    const { updates = 0, version, code } = model.status ?? {};
    const uncertified = updates - Math.max(version?.age ?? 0, code?.firstAge ?? 0);
    show(training, labels, Number(isTrue(model, 'Learning')));
    show(overdue, labels, Number(uncertified > everyAgeOf(effectiveSpec(model))));
  };
}
