import {
  findCondition,
  isTrained,
  isTrue,
  METRIC_NAMES,
  MODEL_PHASES,
  type ModelStatus,
  modelStateOf,
  modelUid,
} from '../../api/index.ts';
import type { Model, ValidatorNode } from '../kinds.ts';
import { type Gauges, SeriesSets, type Show } from '../metrics/gauges.ts';
import { UNMET_HELP, unmetConditions } from '../metrics/unmet-conditions.ts';
import { isEarlyStopped, whyPaused } from '../model/improving.ts';
import { worstMetrics } from '../model/measurements.ts';
import { reportingVotes } from '../model/reporting-votes.ts';
import { convergence, trustedReports } from '../model/status.ts';
import { isCurrent, isScaledToZero, type ModelWorld, recentReports } from '../model/world.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { isFresh, modelReport } from '../reports/received-report.ts';

export const OF_MODEL = ['namespace', 'network', 'model'] as const;

/** Shows the series that a feature has for a Model that is trained. */
export type ModelSeries = (show: Show, labels: Record<(typeof OF_MODEL)[number], string>, model: Model) => void;

/** Metrics of each model. */
export function modelMetrics(gauges: Gauges) {
  const validatorAccuracy = gauges.add({
    name: 'murmuration_validator_accuracy_ratio',
    help: "Accuracy of a validator's model on the held-out rows, 0 to 1.",
    labels: [...OF_MODEL, 'validator'],
  });
  const ofAll = gauges.with(OF_MODEL);
  const accuracy = ofAll(
    'murmuration_model_accuracy_ratio',
    'Accuracy of a model on the held-out rows, 0 to 1: the lowest of all validators that have not lost their share for harm.',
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
    labels: [...OF_MODEL, 'metric'],
  });
  const servedMetric = gauges.add({
    name: 'murmuration_served_version_test_metric',
    help: 'Metrics of the version that answers requests for predictions on the test rows, by metric.',
    labels: [...OF_MODEL, 'metric'],
  });
  const servedUpdates = ofAll(
    'murmuration_served_version_updates',
    'Number of training updates in the version that answers. Absent while the weights in training answer.',
  );
  const servedNumber = ofAll(
    'murmuration_served_version_number',
    'Number of the version that answers, as murmur versions lists it. Absent while the weights in training answer.',
  );
  const heldBack = ofAll(
    'murmuration_model_held_back_bool',
    '1 if serving.gate keeps the best version since the last change from answering, else 0. Absent without a gate.',
  );
  const heldBackMetric = gauges.add({
    name: 'murmuration_held_back_version_test_metric',
    help: 'The metric that serving.gate compares, by figure: value (of the held-back version), needed (to pass), or baseline.',
    labels: [...OF_MODEL, 'metric', 'figure'],
  });
  const plateau = ofAll(
    'murmuration_model_plateau_bool',
    '1 if training no longer lowers the loss on the validation rows, else 0. Absent while versions are not compared.',
  );
  const earlyStopped = ofAll(
    'murmuration_model_early_stopped_bool',
    '1 if training is paused by learning.earlyStopping or learning.epochs, or its code has finished, else 0.',
  );
  const unmet = gauges.facts({ name: 'murmuration_model_unmet_condition', help: `Models' ${UNMET_HELP}` }, OF_MODEL, [
    'condition',
    'reason',
  ]);
  const stake = gauges.add({
    name: 'murmuration_model_stake',
    help: 'Stake of the validators in the network of a model, by state: total, or reporting (of those that report on the model).',
    labels: [...OF_MODEL, 'state'],
  });
  const quorum = ofAll(
    'murmuration_model_quorum_bool',
    '1 if enough validators are reporting on the model to certify a version of it, else 0. Absent while its validators sleep or are stopped.',
  );

  const state = gauges.add({
    name: 'murmuration_model_state',
    help: `Always 1, for each Model. Its phase (${MODEL_PHASES.join(', ')}) and the reason are those that commands and the web page show.`,
    labels: [...OF_MODEL, 'phase', 'reason'],
  });

  const ofFeatures: ModelSeries[] = [];
  const series = new SeriesSets();

  return {
    /** Called after each reconcile of a Model. */
    observeModel(world: ModelWorld, status: ModelStatus): void {
      const { model, learners, now } = world;
      const { namespace = '', name } = model.metadata;
      const uid = modelUid(model);
      const labels = { namespace, network: model.spec.network, model: name };
      unmet.set(labels, unmetConditions(status.conditions));
      // The other metrics are about training and votes, and so are their alerts.
      if (!isTrained(model.spec)) return;
      const show = series.replace(`${namespace}/${name}`);
      const reports = learners.flatMap(({ node, received }) => {
        const report = isFresh(received, now) ? modelReport(received, uid) : undefined;
        return report === undefined || !isCurrent(model, report) ? [] : [{ node, report }];
      });
      const all = convergence(trustedReports(reports));
      show(accuracy, labels, all.accuracy);
      show(loss, labels, all.loss);
      show(divergence, labels, all.divergence);
      const isResting = isScaledToZero(world);
      show(updates, labels, isResting ? status.updates : all.updates);
      for (const { node, report } of reports)
        show(validatorAccuracy, { ...labels, validator: node }, report.accuracy ?? undefined);
      const votes = reportingVotes(world, recentReports(world));
      const hasQuorum = votes.voters >= votes.neededVoters && votes.reporting > 0 && votes.isEnough;
      // Shortly after the operator has started, and while validators rest, missing reports do not mean anything.
      const isKnown = !isResting && (world.listening || hasQuorum);
      show(quorum, labels, isKnown ? Number(hasQuorum) : undefined);
      show(stake, { ...labels, state: 'total' }, votes.total);
      show(stake, { ...labels, state: 'reporting' }, isKnown ? votes.reporting : undefined);
      show(converged, labels, isTrue({ status }, 'Converged') ? 1 : 0);
      show(timeToTarget, labels, status.target?.secondsTaken);
      show(timeLeft, labels, status.target?.secondsLeft);
      const { version, servedVersion } = status;
      const worst = worstMetrics(reports.map(({ report }) => report));
      for (const metric of METRIC_NAMES) {
        const served = servedVersion?.metrics?.[metric];
        show(testMetric, { ...labels, metric }, worst[metric]);
        show(servedMetric, { ...labels, metric }, served === undefined ? undefined : Number(served));
      }
      show(servedUpdates, labels, servedVersion?.updates);
      show(servedNumber, labels, servedVersion?.age);
      show(heldBack, labels, effectiveSpec(model).serving?.gate && Number(status.heldBack !== undefined));
      const comparison = status.heldBack?.comparison;
      if (comparison !== undefined) {
        for (const figure of ['value', 'needed', 'baseline'] as const)
          show(heldBackMetric, { ...labels, metric: comparison.metric, figure }, Number(comparison[figure]));
      }
      const improving = findCondition({ status }, 'Improving');
      const isCompared = improving !== undefined && improving.status !== 'Unknown';
      show(plateau, labels, isCompared ? Number(improving.status === 'False') : undefined);
      const hasEnded = whyPaused(model) === 'EpochsCompleted' || whyPaused(model) === 'RoundsCompleted';
      show(earlyStopped, labels, Number(isEarlyStopped(model, improving) || hasEnded));
      show(versionUpdates, labels, version?.age);
      show(versionTime, labels, version === undefined ? undefined : Date.parse(version.certifiedAt) / 1000);
      for (const showMore of ofFeatures) showMore(show, labels, { ...model, status });
    },
    /** Called before the metrics are returned, since a state also changes with time and with validators. @param now unix ms */
    observeStates(
      models: readonly Model[],
      nodesOf: (namespace: string) => readonly ValidatorNode[],
      now: number,
    ): void {
      state.reset();
      for (const model of models) {
        const { namespace = '', name } = model.metadata;
        const { phase, reason } = modelStateOf(model, nodesOf(namespace), now);
        state.set({ namespace, network: model.spec.network, model: name, phase, reason }, 1);
      }
    },
    /** Removes the series of a deleted model. */
    forgetModel({ metadata, spec }: Model): void {
      const labels = { namespace: metadata.namespace ?? '', network: spec.network, model: metadata.name };
      series.replace(`${labels.namespace}/${labels.model}`);
      unmet.set(labels, []);
    },
    addModelSeries: (more: ModelSeries): void => void ofFeatures.push(more),
  };
}

export type ModelMetrics = ReturnType<typeof modelMetrics>;
