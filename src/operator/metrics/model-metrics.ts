import { findCondition, isTraining, isTrue, METRIC_NAMES, type ModelStatus, modelUid } from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { isEarlyStopped } from '../model/improving.ts';
import { worstMetrics } from '../model/measurements.ts';
import { reportingVotes } from '../model/reporting-votes.ts';
import { convergence } from '../model/status.ts';
import { isCurrent, type ModelWorld, recentReports } from '../model/world.ts';
import { isFresh, modelReport } from '../network/received-report.ts';
import { type Gauges, set } from './gauges.ts';
import { UNMET_HELP, unmetConditions } from './unmet-conditions.ts';

/** Metrics of each model. */
export function modelMetrics(gauges: Gauges) {
  const ofModel = ['namespace', 'network', 'model'] as const;
  type Labels = Record<(typeof ofModel)[number], string>;
  const validatorAccuracy = gauges.add({
    name: 'murmuration_validator_accuracy_ratio',
    help: "Accuracy of a validator's model on the held-out rows, 0 to 1.",
    labels: [...ofModel, 'validator'],
  });
  const ofAll = (name: string, help: string, formerly?: string) =>
    gauges.add({ name, help, labels: ofModel, ...(formerly === undefined ? {} : { formerly }) });
  const accuracy = ofAll(
    'murmuration_model_accuracy_ratio',
    'Accuracy of a model on the held-out rows, 0 to 1: the lowest of all validators.',
  );
  const loss = ofAll(
    'murmuration_model_loss_ratio',
    'Loss of a model on the held-out rows, in nats: the mean of all validators.',
  );
  const divergence = ofAll(
    'murmuration_model_divergence_ratio',
    "How far the validators' weights are apart: mean distance, relative to the norm of the weights.",
  );
  const updates = ofAll(
    'murmuration_model_updates',
    'Number of training updates in a model: the largest of all validators.',
    'murmuration_model_updates_count',
  );
  const converged = ofAll('murmuration_model_converged_bool', '1 if every validator has reached the target, else 0.');
  const timeToTarget = ofAll(
    'murmuration_model_time_to_target_seconds',
    'Time from the start of training until the target was first reached.',
  );
  const timeLeft = ofAll(
    'murmuration_model_time_left_seconds',
    'Estimated time until the target is reached. Absent if there is no clear trend.',
  );
  const versionUpdates = ofAll(
    'murmuration_version_updates',
    'Number of training updates in the newest certified version.',
    'murmuration_version_updates_count',
  );
  const versionTime = ofAll(
    'murmuration_version_timestamp_seconds',
    'Unix time at which the newest version was certified.',
  );
  const testMetric = gauges.add({
    name: 'murmuration_model_test_metric',
    help: 'Metrics of the weights in training on the test rows, by metric: the worst of all validators.',
    labels: [...ofModel, 'metric'],
  });
  const servedMetric = gauges.add({
    name: 'murmuration_served_version_test_metric',
    help: 'Metrics of the version that answers requests for predictions on the test rows, by metric.',
    labels: [...ofModel, 'metric'],
  });
  const servedUpdates = ofAll(
    'murmuration_served_version_updates',
    'Number of training updates in the version that answers. Absent while the weights in training answer.',
  );
  const plateau = ofAll(
    'murmuration_model_plateau_bool',
    '1 if training no longer lowers the loss on the validation rows, else 0. Absent while versions are not compared.',
  );
  const earlyStopped = ofAll(
    'murmuration_model_early_stopped_bool',
    '1 if training is paused by learning.earlyStopping, else 0.',
  );
  const epsilon = gauges.add({
    name: 'murmuration_model_privacy_epsilon',
    help: 'Epsilon of a model with learning.privacy, by state: spent, or budget.',
    labels: [...ofModel, 'state'],
  });
  const budgetSpent = ofAll(
    'murmuration_model_privacy_budget_spent_bool',
    '1 if all steps of learning.privacy are spent, else 0. Absent without learning.privacy.',
  );

  const unmet = gauges.facts({ name: 'murmuration_model_unmet_condition', help: `Models' ${UNMET_HELP}` }, ofModel, [
    'condition',
    'reason',
  ]);
  const stake = gauges.add({
    name: 'murmuration_model_stake',
    help: 'Stake of the validators in the network of a model, by state: total, or reporting (of those that report on the model).',
    labels: [...ofModel, 'state'],
  });
  const quorum = ofAll(
    'murmuration_model_quorum_bool',
    '1 if enough validators are reporting on the model to certify a version of it, else 0.',
  );

  /** Validators that have a series for accuracy, by model. */
  const learning = new Map<string, readonly string[]>();
  const setAccuracies = (labels: Labels, accuracies: ReadonlyMap<string, number>): void => {
    const model = `${labels.namespace}/${labels.model}`;
    const all = new Set([...(learning.get(model) ?? []), ...accuracies.keys()]);
    for (const validator of all) set(validatorAccuracy, { ...labels, validator }, accuracies.get(validator));
    if (accuracies.size === 0) learning.delete(model);
    else learning.set(model, [...accuracies.keys()]);
  };

  return {
    /** Called after each reconcile of a Model. */
    observeModel(world: ModelWorld, status: ModelStatus): void {
      const { model, learners, now } = world;
      const { namespace = '', name } = model.metadata;
      const uid = modelUid(model);
      const labels = { namespace, network: model.spec.network, model: name };
      unmet.set(labels, unmetConditions(status.conditions));
      // The other metrics are about training and votes, and so are their alerts.
      if (!isTraining(model.spec)) return;
      const reports = learners.flatMap(({ node, received }) => {
        const report = isFresh(received, now) ? modelReport(received, uid) : undefined;
        return report === undefined || !isCurrent(model, report) ? [] : [{ node, report }];
      });
      const all = convergence(reports.map(({ report }) => report));
      set(accuracy, labels, all.accuracy);
      set(loss, labels, all.loss);
      set(divergence, labels, all.divergence);
      set(updates, labels, all.updates);
      setAccuracies(
        labels,
        new Map(reports.flatMap(({ node, report }) => (report.accuracy == null ? [] : [[node, report.accuracy]]))),
      );
      const votes = reportingVotes(world, recentReports(world));
      const hasQuorum = votes.voters >= votes.neededVoters && votes.reporting > 0 && votes.isEnough;
      // Shortly after the operator has started, missing reports do not mean anything.
      const isKnown = world.listening || hasQuorum;
      set(quorum, labels, isKnown ? Number(hasQuorum) : undefined);
      set(stake, { ...labels, state: 'total' }, votes.total);
      set(stake, { ...labels, state: 'reporting' }, isKnown ? votes.reporting : undefined);
      converged.set(labels, isTrue({ status }, 'Converged') ? 1 : 0);
      set(timeToTarget, labels, status.target?.secondsTaken);
      set(timeLeft, labels, status.target?.secondsLeft);
      const { version, servedVersion } = status;
      const worst = worstMetrics(reports.map(({ report }) => report));
      for (const metric of METRIC_NAMES) {
        const served = servedVersion?.metrics?.[metric];
        set(testMetric, { ...labels, metric }, worst[metric]);
        set(servedMetric, { ...labels, metric }, served === undefined ? undefined : Number(served));
      }
      set(servedUpdates, labels, servedVersion?.updates);
      const improving = findCondition({ status }, 'Improving');
      const isCompared = improving !== undefined && improving.status !== 'Unknown';
      set(plateau, labels, isCompared ? Number(improving.status === 'False') : undefined);
      set(earlyStopped, labels, Number(isEarlyStopped(model, improving)));
      const [budget, spent] = [model.spec.learning.privacy, status.privacy];
      set(epsilon, { ...labels, state: 'budget' }, budget && Number(budget.epsilon));
      set(epsilon, { ...labels, state: 'spent' }, spent && Number(spent.spentEpsilon));
      set(budgetSpent, labels, budget && spent && Number(spent.spentSteps >= budget.steps));
      set(versionUpdates, labels, version?.age);
      set(versionTime, labels, version === undefined ? undefined : Date.parse(version.certifiedAt) / 1000);
    },
    /** Removes the series of a deleted model. */
    forgetModel({ metadata, spec }: Model): void {
      const labels = { namespace: metadata.namespace ?? '', network: spec.network, model: metadata.name };
      const all = [accuracy, loss, divergence, updates, converged, timeToTarget, timeLeft, versionUpdates, versionTime];
      for (const one of [...all, quorum, servedUpdates, plateau, earlyStopped, budgetSpent]) one.remove(labels);
      for (const state of ['budget', 'spent']) epsilon.remove({ ...labels, state });
      for (const metric of METRIC_NAMES)
        for (const one of [testMetric, servedMetric]) one.remove({ ...labels, metric });
      for (const state of ['total', 'reporting']) stake.remove({ ...labels, state });
      unmet.set(labels, []);
      setAccuracies(labels, new Map());
    },
    /** Called when the series of all models were removed. */
    forgetModels: (): void => learning.clear(),
  };
}
