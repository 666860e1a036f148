/** Settings that are valid, but do not do what they seem to. Manifests that have them keep working, so they are not refused. Pure. */
import { fieldAt } from '../rules.ts';
import { hasCommonRounds } from './common-rounds.ts';
import { isTrained, ONLY_OWN_DATA } from './data.ts';
import { EXPLICIT_PATHS } from './defaults/encoding.ts';
import { LEARNING_RATES } from './defaults/settings.ts';
import { type ModelSpec, WrittenSpec } from './model.ts';

const OPTIMIZER = 'learning.optimizer';

/** Paths of fields, and the circumstance in which they have no effect. */
type Unused = readonly [when: string, paths: readonly (string | false)[]];

const noEffect = (field: string, when: string): string => `${field} has no effect ${when}: remove it.`;

/** Sentences that name the written fields which have no effect, or a harmful one. */
export function specWarnings(written: WrittenSpec, spec: ModelSpec): readonly string[] {
  const unused: readonly Unused[] = [
    ['any more, since a written value means itself', EXPLICIT_PATHS],
    ...(isTrained(spec)
      ? [
          ...(spec.code === undefined ? [inOptimizer(spec), ...inGossip(spec)] : withCode(spec)),
          ...inCommonRounds(spec),
        ]
      : [untrained(written)]),
  ];
  const isWritten = (path: string | false): path is string => path !== false && fieldAt(written, path) !== undefined;
  return [
    ...rateWarnings(spec),
    ...unused.flatMap(([when, paths]) => paths.filter(isWritten).map((path) => noEffect(path, when))),
  ];
}

function rateWarnings({ architecture, code, learning: { optimizer } }: ModelSpec): readonly string[] {
  const isUsed = code === undefined && architecture.pretrained === undefined && architecture.preset !== 'pegasos';
  const { name, learningRate } = optimizer;
  return isUsed && name === 'adam' && Number(learningRate) >= Number(LEARNING_RATES.sgd)
    ? [
        `${OPTIMIZER}.learningRate is "${learningRate}", which is high for Adam: remove it to get "${LEARNING_RATES.adam}".`,
      ]
    : [];
}

function untrained({ learning, versions, shards }: WrittenSpec): Unused {
  const { shape } = WrittenSpec;
  const changed = (path: string, given: object, usual: object): readonly string[] =>
    Object.entries(given).flatMap(([name, value]) => (value === fieldAt(usual, name) ? [] : `${path}.${name}`));
  return [
    'without data, since nothing is trained',
    [
      ...changed('learning', learning, {}),
      ...changed('versions', versions, shape.versions.parse(undefined)),
      ...changed('shards', { chunkBytes: shards.chunkBytes }, shape.shards.parse(undefined)),
    ],
  ];
}

const withCode = ({ data }: ModelSpec): readonly Unused[] => [
  [
    'with code, which has its own rows and optimizer',
    [
      data?.format !== ONLY_OWN_DATA.format && 'data.format',
      data?.split.seed !== ONLY_OWN_DATA.split.seed && 'data.split.seed',
      ...['data.split.testRows', 'data.split.findGroups', 'learning.batchSize', OPTIMIZER],
    ],
  ],
  ['with code, whose answers get no receipts', ['serving.receipts']],
];

function inOptimizer({ architecture, learning: { optimizer } }: ModelSpec): Unused {
  const [name, momentum, maxVelocity] = [`${OPTIMIZER}.name`, `${OPTIMIZER}.momentum`, `${OPTIMIZER}.maxVelocity`];
  if (architecture.preset === 'pegasos')
    return ['with preset: pegasos, whose steps follow from architecture.lambda', [OPTIMIZER]];
  if (architecture.pretrained?.lora !== undefined)
    return ['with LoRA, which uses AdamW', [optimizer.name === 'sgd' && name]];
  if (optimizer.name === 'adam') return ['with name: adam', [momentum, maxVelocity]];
  return ['without momentum', [Number(optimizer.momentum ?? 0) === 0 && maxVelocity]];
}

function inGossip(spec: ModelSpec): readonly Unused[] {
  const { strategy, privacy, pace, audit } = spec.learning;
  const hasAggregator = strategy === 'federated' || strategy === 'grouped';
  return [
    [
      `with strategy: ${strategy}`,
      [
        strategy !== 'gossip' && 'learning.merge',
        hasAggregator && 'learning.peers',
        hasAggregator && 'learning.fanout',
      ],
    ],
    ['with learning.audit', [pace === 'adaptive' && audit !== undefined && 'learning.pace']],
    ['with learning.privacy, whose samplingRate replaces it', [privacy !== undefined && 'learning.batchSize']],
  ];
}

function inCommonRounds(spec: ModelSpec): readonly Unused[] {
  if (!hasCommonRounds(spec)) return [];
  const { compression, secureSum, clip } = spec.learning;
  return [
    [
      'in common rounds, where each round averages the weights of all',
      ['learning.merge', 'learning.mergeLimit', 'learning.peers', 'learning.fanout'],
    ],
    [
      'with learning.secureSum, whose masks have 32 bits',
      [secureSum === true && compression.bits !== 32 && 'learning.compression.bits'],
    ],
    [
      'with learning.secureSum, where nobody sees the change of one owner',
      [secureSum === true && clip !== 'auto' && 'learning.clip'],
    ],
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
