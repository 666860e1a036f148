import type { Case } from './verdict.table.ts';

type Fields = Readonly<Record<string, unknown>>;
const HUB = { hub: 'birds/songs' };
const TEXTS = { source: { configMap: { name: 'songs' } }, text: ['text'] };
const FIXED = 'architecture cannot be changed once set';

const model = (title: string, spec: Fields, says?: string): Case => ({
  title,
  kind: 'Model',
  spec: { architecture: { pretrained: HUB }, ...spec },
  ...(says === undefined ? {} : { says }),
});
const pretrained = (title: string, fields: Fields, says?: string): Case =>
  model(`that is pretrained, ${title}`, { architecture: { pretrained: { ...HUB, ...fields } }, data: TEXTS }, says);
const head = (data: Fields, says?: string): Case =>
  model(`with a head and ${JSON.stringify(data)}`, { data: { ...TEXTS, ...data } }, says);
const generation = (data: Fields, learning: Fields, says?: string): Case =>
  model(
    `for generation with ${JSON.stringify({ ...data, ...learning })}`,
    {
      task: 'generation',
      architecture: { pretrained: { ...HUB, lora: { rank: 8 } } },
      data: { source: TEXTS.source, ...data },
      learning,
    },
    says,
  );
const stored = (spec: Fields, says?: string): Case =>
  model(`without data and with ${JSON.stringify(spec)}`, spec, says);
const from = (before: Case, after: Case): Case => ({
  ...after,
  title: `${after.title}, as an update`,
  before: before.spec,
});
const START = { url: 'https://models.example/manifest.cbor', sha256: 'a'.repeat(64) };
const restored = (title: string, fields: Fields, says?: string): Case =>
  model(
    `that restores ${title}`,
    { architecture: { pretrained: { ...HUB, ...fields }, from: START }, data: TEXTS },
    says,
  );
const plain = pretrained('', {});
const claim = (path: string): Fields => ({ hub: undefined, claim: { claimName: 'models', path } });

/** Models with `architecture.pretrained`, and fields that need it. */
export const PRETRAINED_CASES: readonly Case[] = [
  pretrained('with every field', {
    ...{ revision: 'v1', endpoint: 'http://mirror.example:8080/hub/', tokenSecretRef: { name: 'hub' } },
    ...{ quantize: 'int8', lora: { rank: 8, alpha: 16, targetModules: ['query'] } },
  }),
  pretrained('from a claim', claim('songs')),
  pretrained('from nowhere', { hub: undefined }, 'exactly one of hub and claim'),
  pretrained('from a claim with a revision', { ...claim('songs'), revision: 'main' }, 'only with hub'),
  ...['https://me:word@hub.example', 'https://hub.example/?token=a', 'https:///me', 'hub.example'].map((endpoint) =>
    pretrained(`from ${endpoint}`, { endpoint }, 'put a token into tokenSecretRef'),
  ),
  pretrained('with a stake key as token', { tokenSecretRef: { name: 'a', key: 'stake.key' } }, 'must not end in .key'),
  pretrained('with a token outside its folder', { tokenSecretRef: { name: 'a', key: '..' } }, 'begin with a dot'),
  model(
    'with a preset and a pretrained model',
    { architecture: { preset: 'mlp', pretrained: HUB } },
    'cannot be used with preset',
  ),
  model('with texts for an mlp', { architecture: {}, data: TEXTS }, 'data.text needs a model that reads text'),
  model('for embedding with an mlp', { architecture: {}, task: 'embedding' }, 'need a pretrained model'),
  model('for embedding with data', { task: 'embedding', data: TEXTS }, 'data cannot be used with task: embedding'),
  model('for generation without adapters', { task: 'generation', data: TEXTS }, 'trained with adapters only'),

  head({ label: 'bird', classes: 3, partition: 'byLabel', missing: 'drop' }),
  ...Object.entries({ users: {}, scale: '2', shape: [8], categories: ['a'], ignore: ['a'] }).map(([field, value]) =>
    head({ [field]: value }, `data.${field} cannot be used with architecture.pretrained`),
  ),
  head({ source: { builtin: 'digits' } }, 'data.source.builtin cannot be used with architecture.pretrained'),
  head({ format: 'npz' }, 'data.format npz and idx cannot be used'),

  generation({ partition: 'own' }, { target: { metric: 'perplexity', value: '12' } }),
  ...Object.entries({ label: 'a', labels: { file: 'a' }, classes: 2, missing: 'drop', missingValues: [] }).map(
    ([field, value]) => generation({ [field]: value }, {}, `data.${field} cannot be used with task: generation`),
  ),
  generation({}, { classWeights: { balanced: true } }, 'learning.classWeights cannot be used with task: generation'),
  ...['ball', 'none'].map((clip) =>
    generation({}, { clip }, 'learning.clip cannot be used with architecture.pretrained.lora'),
  ),
  model('with a head and clipping', { data: TEXTS, learning: { clip: 'ball' } }),
  generation({ partition: 'byLabel' }, {}, 'data.partition byLabel cannot be used'),
  generation({}, { target: { value: '0.9' } }, 'does not fit task: generation'),

  ...['embedding', 'generation', 'classification', 'regression'].map((task) => stored({ task })),
  stored({ serving: { version: 'best', apiKeySecretRef: { name: 'key' } }, shards: { replicas: 2 } }),
  ...Object.entries({ target: { value: '0.9' }, earlyStopping: {}, classWeights: { balanced: true } }).map(
    ([field, value]) => stored({ learning: { [field]: value } }, `learning.${field} cannot be used without data`),
  ),
  stored({ serving: { version: `bafy${'a'.repeat(55)}` } }, 'serving.version cannot name a version without data'),
  stored({ architecture: { pretrained: { ...HUB, lora: { rank: 8 } } } }, 'lora needs data'),

  from(
    plain,
    pretrained('with a mirror and a token', { endpoint: 'https://a.example', tokenSecretRef: { name: 'a' } }),
  ),
  ...Object.entries({ hub: 'birds/calls', revision: 'v2', quantize: 'int8', lora: { rank: 8 } }).map(([field, value]) =>
    from(plain, pretrained(`with another ${field}`, { [field]: value }, FIXED)),
  ),
  from(pretrained('', claim('songs')), pretrained('from another folder', claim('calls'), FIXED)),
  from(model('', { architecture: {}, data: { source: TEXTS.source } }), pretrained('in place of an mlp', {}, FIXED)),
  generation({}, { epochs: 2, gradientAccumulationSteps: 4, optimizer: { warmupSteps: 5, schedule: 'cosine' } }),
  generation({}, { optimizer: { schedule: 'cosine' } }, 'set learning.epochs'),
  generation({}, { epochs: 2, optimizer: { schedule: 'linear', decaySteps: 9 } }, 'decaySteps cannot be used'),
  generation({}, { epochs: 2, strategy: 'federated' }, 'another strategy than gossip'),
  generation(
    { partition: 'own' },
    { gradientAccumulationSteps: 2, privacy: { epsilon: '3' } },
    'samplingRate replaces it',
  ),
  generation({ partition: 'own' }, { epochs: 2 }, 'no validator knows all rows'),
  model('with epochs for a head', { data: TEXTS, learning: { epochs: 2 } }, 'without architecture.pretrained.lora'),
  pretrained('with a length for an encoder', { lora: { rank: 8, maxLength: 64 } }, 'without task: generation'),
  pretrained('with an adapter to train on', { lora: { rank: 8 }, adapter: HUB }),
  pretrained(
    'with an adapter from nowhere',
    { lora: { rank: 8 }, adapter: {} },
    'exactly one of hub, claim and upload',
  ),
  pretrained('with an adapter below a head', { adapter: HUB }, 'brings no head'),
  stored(
    { task: 'embedding', architecture: { pretrained: { ...HUB, adapter: HUB } }, pipeline: {} },
    'only with task: generation',
  ),
  restored('a head', {}),
  restored('an adapter', { lora: { rank: 8 } }),
  restored('an adapter on another', { lora: { rank: 8 }, adapter: HUB }, 'contains the adapter that it started from'),
  stored({ architecture: { pretrained: HUB, from: START } }, 'architecture.from cannot be used without data'),
  from(plain, restored('a head', {}, FIXED)),
  from(plain, stored({}, 'data cannot be added or removed later')),
  from(stored({}), head({}, 'data cannot be added or removed later')),
];
