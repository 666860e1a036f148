import { z } from 'zod';
import { selector } from '../metadata.ts';
import { decimal, fraction } from '../quantity.ts';
import { atMostOne, integer, type Rule, withRules } from '../rules.ts';
import { audit } from './audit.ts';
import { classWeights } from './class-weights.ts';
import { commonRounds } from './common-rounds.ts';
import { DEFAULT_OPTIMIZER, explicit, PLACEHOLDERS } from './defaults/encoding.ts';
import { versionName } from './history.ts';
import { isHigherBetter, METRIC_NAMES } from './metrics.ts';
import { optimizer, writtenOptimizer } from './optimizer.ts';
import { privacy } from './privacy.ts';
import { workers } from './workers.ts';

/** Metrics besides accuracy that are at most 1. */
const SCORES = METRIC_NAMES.filter((name) => name !== 'accuracy' && isHigherBetter(name));

const target = withRules(
  z.object({
    metric: z
      .enum(METRIC_NAMES)
      .default('accuracy')
      .describe(
        'Measured on the test rows. accuracy, balancedAccuracy, f1, auc and r2 must be at least value; loss, rmse and mae at most value.',
      ),
    value: decimal('learning.target.value', '0.95').describe('Value to reach, as decimal text.'),
  }),
  [
    {
      cel: `self.metric != 'accuracy' || self.value.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.value.matches(r'^[0-9.]+$')`,
      says: 'learning.target.value is an accuracy and must be from "0" to "1": write "0.95" for 95 %.',
      at: '.value',
    },
    {
      cel: `!(${SCORES.map((name) => `self.metric == '${name}'`).join(' || ')}) || self.value.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.value.matches(r'^[0-9.]+$')`,
      says: `learning.target.value must be from "0" to "1" for the metrics ${SCORES.join(', ')}: write "0.95" for 95 %.`,
      at: '.value',
    },
  ],
);

export type Target = z.output<typeof target>;

/** The defaults that are the same for all kinds of Model. The API server stores none of them, so a spec shows what was written. */
export const LEARNING_DEFAULTS = {
  strategy: 'gossip',
  waitMilliseconds: 200,
  checkpointSeconds: 10,
  peers: 'random',
  clip: 'auto',
  compression: { bits: 8 },
} as const;

/** Ways to learn together. */
export const STRATEGY_NAMES = ['gossip', 'outer', 'federated', 'grouped'] as const;
type StrategyName = (typeof STRATEGY_NAMES)[number];

/** A field that only some strategies read. With another strategy it is refused, since it would have no effect. */
const onlyWith = (field: string, strategies: readonly StrategyName[], instead: string): Rule => {
  const [set, of] = field.includes('.') ? [field.split('.')[0] ?? '', field] : ['', field];
  const has = set === '' ? `has(self.${of})` : `has(self.${set}) && has(self.${of})`;
  const choice = strategies.map((name) => `self.strategy == '${name}'`).join(' || ');
  const isGossip = strategies.includes('gossip') ? '!has(self.strategy) || ' : 'has(self.strategy) && ';
  return {
    cel: `!(${has}) || ${isGossip}(${choice})`,
    says: `learning.${field} can only be used with strategy: ${strategies.join(' or ')}: ${instead}`,
    at: `.${set === '' ? of : set}`,
  };
};

const compression = z.object({
  bits: z
    .literal([4, 8, 32])
    .optional()
    .describe(
      'Bits per weight when a model is sent: 8 (scaled integers) or 32 (floats), and in common rounds also 4. Rounds send the difference to the round before. ' +
        'With gossip, weights for which 8 are too few get 32. Default: 32 in common rounds, and otherwise 8.',
    ),
  partitions: integer(2, 1024)
    .optional()
    .describe('For strategy: gossip. Divide the weights into this many parts, and send one part at a time.'),
  topK: withRules(fraction('learning.compression.topK', '0.03'), [
    {
      cel: `!self.matches(r'^0([.]0*)?$')`,
      says: 'learning.compression.topK must be more than zero such as "0.03".',
    },
  ])
    .optional()
    .describe(
      'Send only this share of each change, the largest values, with 2 bits each. The rest is added to the next change.',
    ),
  rank: integer(1, 64).optional().describe('Send changes of large matrices as a low-rank approximation of this rank.'),
});
const compressionRules = [
  atMostOne(['topK', 'rank'], 'learning.compression takes topK or rank, not both: remove one.'),
];

const tokens = withRules(
  z.object({
    capacity: integer(1, 1000)
      .default(20)
      .describe('Maximum number of tokens, which is the largest burst of messages.'),
    reserve: integer(1, 1000)
      .default(10)
      .describe('With fewer tokens than this, a validator sends only in response to a received model.'),
  }),
  [
    {
      cel: `(has(self.reserve) ? self.reserve : 10) <= (has(self.capacity) ? self.capacity : 20)`,
      says: 'learning.tokens.reserve must not be above learning.tokens.capacity, or nothing would ever be sent: lower it.',
      at: '.reserve',
    },
  ],
);

const outer = z.object({
  learningRate: fraction('learning.outer.learningRate', '0.7')
    .default('0.7')
    .describe('Learning rate of the outer step, as decimal text.'),
  momentum: fraction('learning.outer.momentum', '0.3')
    .default('0.3')
    .describe('Momentum of the outer step, as decimal text.'),
  consensus: fraction('learning.outer.consensus', '1')
    .default('1')
    .describe('How strongly validators are pulled towards each other, as decimal text. Must be more than momentum.'),
});

const aggregator = z.object({
  groups: integer(1, 1000)
    .optional()
    .describe(
      'For strategy: grouped. Number of groups, each with an aggregator. Default: the square root of the number of validators.',
    ),
  waitSeconds: integer(1, 3600)
    .default(10)
    .describe('Seconds that an aggregator waits for members that do not answer.'),
  silentSeconds: integer(1, 3600).default(30).describe('Seconds of silence after which an aggregator is replaced.'),
});

const MAX_FANOUT = 16;

const earlyStopping = z.object({
  patience: integer(1, 1_000_000_000)
    .optional()
    .describe(
      'Number of updates without a better version after which training stops. Default: 3000; 1500 for preset: tabular and heads; ' +
        'two versions with LoRA, and never fewer; 50 rounds with code.',
    ),
  minDelta: decimal('learning.earlyStopping.minDelta', '0.0005')
    .optional()
    .describe(
      'A version counts as better only if it lowers the validation loss by this much, and by 0.1 %. Default: "0.0005"; "0.0001" for ' +
        'regression; "0.01" with LoRA; "0" with code.',
    ),
});

/** How validators train together. Gossip learning is Algorithm 1 of Hegedus, Danner and Jelasity (2021). */
const fields = z.object({
  strategy: z
    .enum(STRATEGY_NAMES)
    .optional()
    .describe(
      'gossip: validators train and exchange models with each other, without a leader. outer: gossip with momentum, for ' +
        'large localSteps. federated: one elected validator averages the models. grouped: each group has an aggregator, ' +
        'and the aggregators gossip. Default: common rounds for own data, else gossip. Code always has common rounds, which gossip makes asynchronous in one fleet.',
    ),
  waitMilliseconds: integer(10, 3_600_000)
    .optional()
    .describe('Mean milliseconds from one exchange to the next, training included. Default: 200.'),
  pace: z
    .enum(['fixed', 'adaptive'])
    .optional()
    .describe(
      'fixed: one exchange every waitMilliseconds. adaptive: as fast as CPU, peers and votes allow, until the model has ' +
        'reached its target or stopped improving. From then on, waitMilliseconds applies. Default: adaptive; fixed with waitMilliseconds, code, privacy or audit.',
    ),
  commonRounds: commonRounds
    .optional()
    .describe(
      '{}: all members agree on the result of each round, which is that of FedAvg, on the best version and on the end. ' +
        'Code always has them. They are the default with data.partition: own, unless strategy or a field for gossip is set.',
    ),
  secureSum: z
    .boolean()
    .optional()
    .describe(
      'true: in the common rounds of three owners or more, each learns only the sum of all changes, rows and figures. All owners must ' +
        'take part in each round, unless skipAbsentOwners is set. A poisoning one cannot be found. Experimental. Default: false.',
    ),
  skipAbsentOwners: z
    .boolean()
    .optional()
    .describe(
      'true: with secureSum and privacy, more than two thirds of the owners go on without those that are away. Sums with and without ' +
        'an owner show its change, which then only its noise protects. It needs four owners or more. Default: false.',
    ),
  localSteps: integer(1, 10_000)
    .optional()
    .describe(
      'Training steps between two exchanges. Default: 10; 2 with LoRA, or 1 for generation by plain gossip; 50 with code, where they are the optimizer steps in a round of a training loop.',
    ),
  batchSize: integer(1, 65_536)
    .optional()
    .describe(
      'Number of rows in a training step. Default: 32; 128 with preset: tabular; with LoRA 1 for generation, else 16.',
    ),
  gradientAccumulationSteps: integer(1, 1024)
    .optional()
    .describe('For LoRA. A training step adds up the gradients of this many batches. Default: 1.'),
  epochs: integer(1, 10_000)
    .optional()
    .describe(
      'For LoRA. Training ends after this many passes of the fleet over the present rows. Default: it goes on.',
    ),
  checkpointSeconds: integer(1, 3600)
    .optional()
    .describe(
      'Seconds between two checkpoints: a crash of a validator loses at most this much of its training. Default: 10.',
    ),
  optimizer: writtenOptimizer
    .optional()
    .describe('Optimizer of the training steps. Each field has a default of its own.'),
  classWeights: classWeights
    .optional()
    .describe(
      'For task: classification. How much the rows of each class count in the loss. Default: all count equally.',
    ),
  merge: z
    .enum(['ageWeighted', 'mean', 'limited', 'pooled'])
    .optional()
    .describe(
      'For strategy: gossip. How a received model is merged with the local model. ageWeighted: weighted by the number of ' +
        'updates in each. mean: unweighted. limited: as ageWeighted, but if the numbers differ by more than mergeLimit, ' +
        'the model with more updates is used as it is. pooled: as ageWeighted, but over all models of an exchange, so that the ' +
        'last one does not count most. It suits a fanout above 1. Default: ageWeighted; pooled with code or task: generation.',
    ),
  mergeLimit: integer(1, 1_000_000_000).optional().describe('For merge: limited. Maximum difference, in updates.'),
  weighByRows: z
    .boolean()
    .optional()
    .describe(
      'For data.partition: own and strategy: gossip, without privacy. true: validators and owners tell each other their ' +
        'number of rows, and count in proportion to it. Default: true in common rounds, with preset: tabular, and with code.',
    ),
  peers: z
    .enum(['random', 'exponential', 'permutation'])
    .optional()
    .describe(
      'For strategy: gossip or outer. Which validator to send to. random: any. exponential: those 1, 2, 4, 8 ... places ' +
        'further in the list of members, in turn. permutation: chosen so that each validator receives one model per wait. Default: random.',
    ),
  fanout: integer(1, MAX_FANOUT)
    .optional()
    .describe(
      'For strategy: gossip or outer. Number of validators to send each model to. Default: 1; 3 for task: generation; 7 with code.',
    ),
  tokens: tokens
    .optional()
    .describe(
      'For strategy: gossip or outer. Limits messages by a token account: validators send more often after useful models.',
    ),
  clip: z
    .enum(['auto', 'ball', 'none', 'curvature'])
    .optional()
    .describe(
      'Protection against malicious models. ball: norm clipping. A received model that is far from the local model is moved closer before it ' +
        'is merged. auto: ball if data.partition is iid, since honest models differ a lot otherwise. With other partitions, both let a ' +
        'model count less if it is much further away than most (strategies gossip and outer, without compression.partitions). ' +
        'none: the distance does not matter. curvature: as auto, and a model also counts less if it differs from the others in a way ' +
        'that training does not explain. It is for strategy: gossip with a data.partition other than iid. Default: auto.',
    ),
  compression: withRules(compression, compressionRules)
    .optional()
    .describe('How models are compressed when they are sent.'),
  outer: outer.optional().describe('For strategy: outer. Parameters of the outer step.'),
  aggregator: aggregator.optional().describe('For strategy: federated or grouped. Parameters of aggregators.'),
  privacy: privacy
    .optional()
    .describe(
      'Differential privacy for the rows of data.partition: own, by DP-SGD. Training stops when the budget is spent. ' +
        'Default: none, and weights reveal information about the rows.',
    ),
  audit: audit
    .optional()
    .describe(
      '{}: validators train with exact arithmetic, and repeat a random sample of the updates that others claim. Default: no audits.',
    ),
  workers: workers
    .optional()
    .describe('Lets computers outside the fleet train. They see the weights and the training rows. Default: none.'),
  target: target
    .optional()
    .describe('Metric that the served version is to reach on the test rows. Condition Converged shows whether it has.'),
  resumeFrom: versionName('learning.resumeFrom')
    .optional()
    .describe(
      'Number or CID of a stored version. Training goes on from its weights when this is set, and again after each change of data or spec.',
    ),
  earlyStopping: earlyStopping
    .extend({ enabled: z.boolean().optional().describe('false: training goes on. Default: true.') })
    .optional()
    .describe(
      'Stop training when it no longer lowers the loss on the validation rows. Default: {}, except with code, target, epochs, privacy or data.users.',
    ),
  validatorSelector: selector
    .optional()
    .describe('Labels of the ValidatorNodes that train the model and vote on its versions. Default: all validators.'),
  baseline: z
    .boolean()
    .optional()
    .describe(
      'true: each validator also trains a copy of the model on its rows only, and status.alone shows its metrics. Default: false.',
    ),
  stopAtTarget: z
    .boolean()
    .optional()
    .describe(
      'true: stop training when the served version meets the target. Restarts do not resume it. ' +
        'Validators keep serving predictions, voting and holding chunks. Default: false.',
    ),
});

const rules: readonly Rule[] = [
  {
    cel: `(has(self.merge) && self.merge == 'limited') == has(self.mergeLimit)`,
    says: 'learning.mergeLimit is required with merge: limited and must not be set otherwise: set both or neither.',
    at: '.mergeLimit',
  },
  onlyWith('compression.partitions', ['gossip'], 'remove it, or use compression.topK.'),
  onlyWith('compression.topK', ['outer', 'federated', 'grouped'], 'remove it, or use compression.partitions.'),
  onlyWith('compression.rank', ['outer', 'federated', 'grouped'], 'remove it, or use compression.partitions.'),
  onlyWith('tokens', ['gossip', 'outer'], 'remove it, or change the strategy.'),
  onlyWith('outer', ['outer'], 'remove it, or set strategy: outer.'),
  onlyWith('aggregator', ['federated', 'grouped'], 'remove it, or change the strategy.'),
  {
    cel: `!has(self.aggregator) || !has(self.aggregator.groups) || (has(self.strategy) && self.strategy == 'grouped')`,
    says: 'learning.aggregator.groups can only be used with strategy: grouped: remove it, or set strategy: grouped.',
    at: '.aggregator',
  },
  {
    cel: '!has(self.stopAtTarget) || !self.stopAtTarget || has(self.target)',
    says: 'learning.stopAtTarget needs a learning.target to stop at: set one, or remove stopAtTarget.',
    at: '.stopAtTarget',
  },
  {
    cel: '!has(self.stopAtTarget) || !self.stopAtTarget || !has(self.secureSum) || !self.secureSum',
    says: 'learning.stopAtTarget cannot be used with learning.secureSum, since each owner would have to tell whether its own rows meet the target: remove it, and use learning.earlyStopping.',
    at: '.stopAtTarget',
  },
];

export const writtenLearning = withRules(fields, rules);

const { shape } = fields;

/** As a complete spec has it. */
export const learning = withRules(
  fields.extend({
    strategy: shape.strategy.default(LEARNING_DEFAULTS.strategy),
    waitMilliseconds: shape.waitMilliseconds.default(LEARNING_DEFAULTS.waitMilliseconds),
    checkpointSeconds: shape.checkpointSeconds.default(LEARNING_DEFAULTS.checkpointSeconds),
    peers: shape.peers.default(LEARNING_DEFAULTS.peers),
    clip: shape.clip.default(LEARNING_DEFAULTS.clip),
    compression: withRules(
      compression.extend({ bits: compression.shape.bits.default(PLACEHOLDERS.bits), explicit: explicit('bits') }),
      compressionRules,
    ).prefault({}),
    localSteps: shape.localSteps.default(PLACEHOLDERS.localSteps),
    batchSize: shape.batchSize.default(PLACEHOLDERS.batchSize),
    merge: shape.merge.default(PLACEHOLDERS.merge),
    fanout: shape.fanout.default(PLACEHOLDERS.fanout),
    explicit: explicit('batchSize', 'localSteps', 'merge', 'fanout'),
    optimizer: optimizer.prefault(DEFAULT_OPTIMIZER),
    earlyStopping: earlyStopping
      .extend({ patience: earlyStopping.shape.patience.default(PLACEHOLDERS.patience), explicit: explicit('patience') })
      .optional(),
  }),
  rules,
);
export type Learning = z.output<typeof learning>;

/** Auditors plan their work by `waitMilliseconds`, so audits keep the pace fixed. */
export const hasAdaptivePace = ({ pace, audit }: Pick<Learning, 'pace' | 'audit'>): boolean =>
  pace === 'adaptive' && audit === undefined;

interface CheckedSpec {
  readonly task?: string | undefined;
  readonly architecture: { readonly pretrained?: { readonly lora?: object | undefined } | undefined };
  readonly learning: Pick<Learning, 'strategy' | 'commonRounds' | 'audit' | 'workers' | 'privacy'>;
  readonly pipeline?: object | undefined;
}

/** Whether the adapter of a language model is trained by plain gossip. Not every validator then validates it, which takes long. See ADR 113. */
export const sparesChecks = ({ task, architecture, learning, pipeline }: CheckedSpec): boolean =>
  task === 'generation' &&
  architecture.pretrained?.lora !== undefined &&
  learning.strategy === 'gossip' &&
  (learning.commonRounds ?? learning.audit ?? learning.workers ?? learning.privacy ?? pipeline) === undefined;
