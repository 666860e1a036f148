/** Settings that are valid, but do not do what they seem to. Earlier releases accept them, so they cannot be refused. Pure. */
import { deepEqual } from '../../lib/base/index.ts';
import { fieldAt } from '../rules.ts';
import { CODE_DEFAULTS } from './code-defaults.ts';
import { completeSpec, isComplete, type SpecOrigin } from './complete-spec.ts';
import { ONLY_OWN_DATA } from './data.ts';
import { chosen, GENERAL_DEFAULTS } from './explicit.ts';
import { fieldAgainstRounds, WITNESS_DEFAULTS } from './learning.ts';
import { isTraining, ModelSpec, type TrainingSpec } from './model.ts';
import { DEFAULT_OPTIMIZER, HEAD_OPTIMIZER } from './optimizer.ts';
import { isTabular, TABULAR_OPTIMIZER } from './tabular.ts';

const OPTIMIZER = 'learning.optimizer';

/** Sentences that name the fields without effect, and the defaults that other fields have changed. */
export function specWarnings(given: ModelSpec, origin: SpecOrigin = {}): readonly string[] {
  const { written = given } = origin;
  const spec = completeSpec(given, origin);
  if (!isTraining(spec)) return untrainedWarnings(spec);
  if (spec.code !== undefined) return [...unusedWithCode(spec, written), ...unusedInCommonRounds(spec, written)];
  return [
    ...changedDefaults(spec, written),
    ...unusedOptimizerFields(spec, written),
    ...unusedFields(spec, written),
    ...unusedInCommonRounds(spec, written),
  ];
}

/** For the spec of an agreement or a job. No operator chooses its tokenization, since all owners need the same. */
export const signedSpecWarnings = (spec: ModelSpec, origin: SpecOrigin): readonly string[] => [
  ...specWarnings(spec, origin),
  ...(spec.task === 'generation' && spec.data !== undefined && spec.data.tokenization === undefined
    ? [
        'data.tokenization is not set, so rows that are marked as bad would be learned, and some families get wrong tokens. Set it to 3 if all owners run 0.5.0 or later.',
      ]
    : []),
];

function untrainedWarnings({ learning, versions, shards }: ModelSpec): readonly string[] {
  const { shape } = ModelSpec;
  const isDefault = {
    learning: deepEqual(learning, shape.learning.parse(undefined)),
    versions: deepEqual(versions, shape.versions.parse(undefined)),
    'shards.chunkBytes': shards.chunkBytes === shape.shards.parse(undefined).chunkBytes,
  };
  return Object.entries(isDefault).flatMap(([field, is]) =>
    is ? [] : `${field} has no effect, since a Model without data is not trained: remove it.`,
  );
}

/** An optimizer with any field loses the values of the default optimizer. */
function changedDefaults(spec: ModelSpec, written: unknown): readonly string[] {
  const { pretrained, preset } = spec.architecture;
  const { optimizer } = spec.learning;
  if (preset === 'pegasos' || deepEqual(optimizer, DEFAULT_OPTIMIZER)) return [];
  const isHead = pretrained !== undefined && pretrained.lora === undefined;
  const decay = isHead ? HEAD_OPTIMIZER.weightDecay : isTabular(spec) ? TABULAR_OPTIMIZER.weightDecay : undefined;
  const lost = (field: string, usual: string): string =>
    `${OPTIMIZER}.${field} is "0" instead of "${usual}", since other fields of optimizer are set: set it to the one that you want.`;
  return [
    ...rateWarning(spec, written),
    ...(pretrained?.lora === undefined && optimizer.name === 'sgd' && optimizer.momentum === undefined
      ? [lost('momentum', DEFAULT_OPTIMIZER.momentum)]
      : []),
    ...(decay !== undefined && optimizer.weightDecay === undefined ? [lost('weightDecay', decay)] : []),
  ];
}

function rateWarning({ task, architecture, learning: { optimizer } }: ModelSpec, written: unknown): readonly string[] {
  const { name, learningRate, momentum = '0' } = optimizer;
  const rate = `${OPTIMIZER}.learningRate`;
  const usual = HEAD_OPTIMIZER.learningRate[name];
  // kubectl merges `name: adam` into the stored default optimizer.
  if (name === 'adam' && learningRate === DEFAULT_OPTIMIZER.learningRate && momentum === DEFAULT_OPTIMIZER.momentum)
    return [`${rate} is "${learningRate}", as in the default optimizer. That is high for Adam: set it to "${usual}".`];
  const isStored = fieldAt(written, rate) !== undefined;
  const isChosen = chosen(optimizer, 'learningRate') !== undefined || (isStored && !isComplete(written));
  // Pretrained models have default rates that suit them.
  if (isChosen || architecture.pretrained !== undefined) return [];
  const method = name === 'adam' ? 'Adam' : Number(momentum) > 0 ? 'momentum' : task === 'regression' && task;
  const keep = isStored ? `set ${OPTIMIZER}.explicit to [learningRate]` : `to "${learningRate}"`;
  return [
    `${rate} is "${learningRate}", its default if other fields of optimizer are set. ` +
      `${method === false ? '' : `That is high for ${method}. `}Set it to "${usual}", or ${keep} to keep it.`,
  ];
}

const noEffect = (field: string, when: string): string => `${field} has no effect ${when}: remove it.`;

/** Rules cannot refuse fields with defaults, since a complete spec has them all. */
function unusedWithCode({ data, learning, serving }: TrainingSpec, written: unknown): readonly string[] {
  const isWritten = (path: string): boolean => !isComplete(written) && fieldAt(written, path) !== undefined;
  const isSet = {
    'data.format': data.format !== ONLY_OWN_DATA.format,
    'data.split': !deepEqual(data.split, ONLY_OWN_DATA.split),
    'learning.batchSize': learning.batchSize !== GENERAL_DEFAULTS.batchSize || isWritten('learning.batchSize'),
    [OPTIMIZER]: !deepEqual(learning.optimizer, DEFAULT_OPTIMIZER),
  };
  return [
    ...Object.entries(isSet).flatMap(([field, is]) =>
      is ? noEffect(field, 'with code, which has its own rows and optimizer') : [],
    ),
    ...(serving?.receipts === undefined
      ? []
      : [noEffect('serving.receipts', 'with code, since such a Model answers no requests')]),
  ];
}

function unusedOptimizerFields(
  { architecture, learning: { optimizer } }: ModelSpec,
  written: unknown,
): readonly string[] {
  if (deepEqual(optimizer, DEFAULT_OPTIMIZER)) return [];
  if (architecture.preset === 'pegasos')
    return [noEffect(OPTIMIZER, 'with preset: pegasos, whose steps follow from architecture.lambda')];
  const unused = (names: readonly string[], when: string): readonly string[] =>
    names
      .map((name) => `${OPTIMIZER}.${name}`)
      .flatMap((path) => (fieldAt(written, path) === undefined ? [] : noEffect(path, when)));
  if (architecture.pretrained?.lora !== undefined)
    // With a momentum, the name can be left from the stored default optimizer.
    return optimizer.name === 'sgd' && optimizer.momentum === undefined && !isComplete(written)
      ? unused(['name'], 'with LoRA, which uses AdamW')
      : [];
  if (optimizer.name === 'adam') return unused(['momentum', 'maxVelocity'], 'with name: adam');
  return Number(optimizer.momentum ?? 0) === 0 ? unused(['maxVelocity'], 'without momentum') : [];
}

function unusedFields(spec: ModelSpec, written: unknown): readonly string[] {
  const { learning } = spec;
  const againstRounds = learning.inRounds === true ? fieldAgainstRounds(spec) : undefined;
  const { strategy, fanout, privacy, pace, audit } = learning;
  const defaults = { ...GENERAL_DEFAULTS, ...WITNESS_DEFAULTS };
  const isWritten = (name: 'merge' | 'peers' | 'batchSize'): boolean =>
    isComplete(written) ? learning[name] !== defaults[name] : fieldAt(written, `learning.${name}`) !== undefined;
  const hasAggregator = strategy === 'federated' || strategy === 'grouped';
  const withStrategy = `with strategy: ${strategy}`;
  return [
    strategy !== 'gossip' && isWritten('merge') && noEffect('learning.merge', withStrategy),
    hasAggregator && isWritten('peers') && noEffect('learning.peers', withStrategy),
    hasAggregator && fanout > 1 && noEffect('learning.fanout', withStrategy),
    pace === 'adaptive' && audit !== undefined && noEffect('learning.pace', 'with learning.audit'),
    againstRounds !== undefined && noEffect('learning.inRounds', `with ${againstRounds}`),
    privacy !== undefined &&
      isWritten('batchSize') &&
      noEffect('learning.batchSize', 'with learning.privacy, whose samplingRate replaces it'),
  ].filter((warning) => warning !== false);
}

function unusedInCommonRounds({ learning, code }: ModelSpec, written: unknown): readonly string[] {
  if (learning.commonRounds === undefined) return [];
  const defaults = { ...GENERAL_DEFAULTS, ...WITNESS_DEFAULTS, ...(code && CODE_DEFAULTS) };
  const isWritten = (name: 'merge' | 'peers'): boolean =>
    isComplete(written) ? learning[name] !== defaults[name] : fieldAt(written, `learning.${name}`) !== undefined;
  const isSet = {
    'learning.merge': isWritten('merge'),
    'learning.mergeLimit': learning.mergeLimit !== undefined,
    'learning.peers': isWritten('peers'),
    // The API server stores the defaults of these two, so only another value shows a choice.
    'learning.fanout': learning.fanout !== defaults.fanout,
    'learning.compression': learning.compression.bits === 32,
    'code.completeRounds': code?.completeRounds !== undefined,
  };
  return [
    ...Object.entries(isSet).flatMap(([field, is]) =>
      is ? noEffect(field, 'with learning.commonRounds, where each round averages the exact weights of all') : [],
    ),
    ...(learning.secureSum === true && learning.clip !== 'auto'
      ? [noEffect('learning.clip', 'with learning.secureSum, where nobody sees the change of one owner')]
      : []),
  ];
}

/** @param owners how many the agreement has; undefined outside a joint network */
export function maxShareWarnings(spec: object, owners: number | undefined): readonly string[] {
  const field = 'learning.commonRounds.maxShare';
  const share = fieldAt(spec, field);
  if (share === undefined) return [];
  if (owners === undefined)
    return [noEffect(field, 'outside a joint network, since rows count as they are in a fleet')];
  return Number(share) < 1 / owners
    ? [
        `${field} is "${share}", which is less than an equal share of ${owners} owners, so all count equally: raise it, or remove it.`,
      ]
    : [];
}
