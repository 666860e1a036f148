import { CHAIN_SAMPLES } from './chain-samples.ts';
import { withCodeSamples } from './code-samples.ts';
import { GRANT_SAMPLES } from './grant-samples.ts';
import { mappingSamples } from './mapping-samples.ts';
import { PIPELINE_SAMPLES } from './pipeline-samples.ts';
import { withVllmSamples } from './vllm-samples.ts';
import { WORKER_SAMPLES } from './worker-samples.ts';

/** Test values for fields whose type does not determine them: texts, maps and lists. */
export interface Sample {
  /** Values that are valid in the simulated cluster of cluster.ts. */
  readonly valid: readonly unknown[];
  /**
   * Values of the right type that are wrong, such as names of missing objects. They have to be rejected or reported in
   * a condition.
   */
  readonly nonsense?: readonly unknown[];
  /** Related fields to set, as dotted paths below `spec`; undefined removes a field. */
  readonly alongside?: Readonly<Record<string, unknown>>;
}

/** Objects that users provide, see cluster.ts. */
export const BROUGHT = {
  stakeKeys: ['stake-a', 'stake-b'],
  identity: 'identity-a',
  shapeless: 'shapeless',
  garbled: 'garbled',
  configMap: 'table',
  claim: 'library',
  fixedClass: 'fixed',
} as const;

const NOTHING = 'no-such-thing';
const SHA = 'e'.repeat(64);
const KEY = '02'.padEnd(66, 'a');
const CID = 'bafyreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku';
const objectName: Sample = { valid: [NOTHING], nonsense: ['Upper', 'a b', '-', 'a..b'] };
const fractionText: Sample = { valid: ['0.6', '1'], nonsense: ['1.5', '-1', 'half', ''] };
const decimalText: Sample = { valid: ['0.5', '2'], nonsense: ['0', 'much', '1e3', '-1', '007'] };
const stringMap = (valid: object): Sample => ({
  valid: [valid, {}],
  nonsense: [{ 'not a key': 'x' }, { 'a/b/c': 'x' }, { '': 'x' }, { 'murmuration.dev/fleet': 'other' }],
});
const OWN_FILE = { 'data.configMap': BROUGHT.configMap, 'data.claimName': undefined };

const labelMap: Sample = {
  ...stringMap({ team: 'birds' }),
  nonsense: [...(stringMap({}).nonsense ?? []), { a: 'not a value' }, { a: 'x'.repeat(64) }],
};
const UPLOAD = `bafyrei${'a'.repeat(52)}`;
const source = (own: string): Readonly<Record<string, unknown>> =>
  Object.fromEntries(
    ['builtin', 'url', 'configMap', 'claim', 'upload']
      .filter((one) => one !== own)
      .map((one) => [`data.source.${one}`, undefined]),
  );

const start: Readonly<Record<string, unknown>> = {
  'architecture.preset': undefined,
  'architecture.layers': undefined,
};

/** A Model that trains a head on texts, whatever it was before. */
const withHub: Readonly<Record<string, unknown>> = {
  architecture: { pretrained: { hub: 'birds/songs' } },
  data: { source: { configMap: { name: BROUGHT.configMap } }, text: ['text'] },
};
const withFolder = { ...withHub, architecture: { pretrained: { claim: { claimName: BROUGHT.claim } } } };
const withToken = { ...withHub, 'architecture.pretrained.tokenSecretRef.name': BROUGHT.shapeless };
const withLora = { ...withHub, 'architecture.pretrained.lora.rank': 8 };
const withChats = {
  task: 'generation',
  architecture: { pretrained: { hub: 'birds/songs', lora: { rank: 8 } } },
  data: { source: { configMap: { name: BROUGHT.configMap } } },
  learning: { epochs: 3 },
};
const withAdapter = { ...withLora, 'architecture.pretrained.adapter': { hub: 'birds/owls' } };
const withAdapterFolder = { ...withLora, 'architecture.pretrained.adapter': { claim: { claimName: BROUGHT.claim } } };

/** A Model with differential privacy, whatever it was before. */
const withPrivacy: Readonly<Record<string, unknown>> = {
  architecture: { preset: 'mlp' },
  data: { source: { builtin: 'digits' }, partition: 'own' },
  learning: { privacy: { epsilon: '3' } },
};

const PRETRAINED: Readonly<Record<string, Sample>> = {
  hub: { valid: ['gpt2', 'birds/songs-1.5'], nonsense: ['a/b/c', '../up', 'a b'], alongside: withHub },
  'claim.claimName': { valid: [BROUGHT.claim], nonsense: [NOTHING, 'a b'], alongside: withFolder },
  'claim.path': { valid: ['models/songs'], nonsense: ['../up', '/abs'], alongside: withFolder },
  revision: { valid: ['v1.0', 'refs/pr/1'], nonsense: ['', 'x'.repeat(129)], alongside: withHub },
  endpoint: {
    valid: ['https://hub.example/mirror'],
    nonsense: ['ftp://hub.example', 'https://me:word@hub.example', 'https://hub.example?token=a'],
    alongside: withHub,
  },
  'tokenSecretRef.name': { ...objectName, alongside: withHub },
  'tokenSecretRef.key': { valid: ['read'], nonsense: ['a/b', '..', 'stake.key'], alongside: withToken },
  quantize: { valid: ['int8', 'int4'], alongside: withHub },
  'lora.rank': { valid: [4], alongside: withHub },
  'lora.quantizedBase': { valid: [false], alongside: withChats },
  'lora.maxLength': { valid: [4096], alongside: withChats },
  'adapter.hub': { valid: ['birds/larks'], nonsense: ['a/b/c', '../up'], alongside: withAdapter },
  'adapter.revision': { valid: ['v1.0'], nonsense: [''], alongside: withAdapter },
  'adapter.ignoreBaseName': { valid: [true], alongside: withAdapter },
  'adapter.claim.claimName': { valid: [BROUGHT.claim], nonsense: [NOTHING, 'a b'], alongside: withAdapterFolder },
  'adapter.claim.path': { valid: ['adapters/owls'], nonsense: ['../up', '/abs'], alongside: withAdapterFolder },
  'adapter.upload.cid': { valid: [CID], nonsense: ['owls'], alongside: withLora },
  chatTemplate: { valid: ['{{ messages[0].content }}'], nonsense: [''], alongside: withChats },
  'lora.alpha': { valid: [32], alongside: withLora },
  'lora.targetModules': { valid: [['query', 'value']], nonsense: [[], ['']], alongside: withLora },
};

const withSchema = {
  data: { partition: 'own', schema: { columns: [{ name: 'age' }], classes: ['ill', 'well'] } },
  architecture: { preset: 'logistic' },
};
const withTarget = {
  ...withSchema,
  task: 'regression',
  'learning.target': undefined,
  'data.schema': { columns: [{ name: 'age' }], target: { offset: '0', factor: '1' } },
};
const signed = { valid: ['-2.5', '3'], nonsense: ['1e3', 'much', ''] };

const SCHEMA: Readonly<Record<string, Sample>> = {
  columns: { valid: [[{ name: 'ward', categories: ['a', 'b'] }]], nonsense: [[], [{}]], alongside: withSchema },
  'columns.0.name': { valid: ['weight'], nonsense: [''], alongside: withSchema },
  'columns.0.kind': { valid: ['date'], nonsense: ['category'], alongside: withSchema },
  'columns.0.categories': { valid: [['young', 'old']], nonsense: [[], ['']], alongside: withSchema },
  'columns.0.open': {
    valid: [true],
    alongside: { ...withSchema, 'data.schema.columns.0.categories': ['young', 'old'] },
  },
  'columns.0.unit': { valid: ['%'], nonsense: [''], alongside: withSchema },
  'columns.0.fill': { valid: ['40'], nonsense: [''], alongside: { ...withSchema, 'data.missing': 'fill' } },
  'columns.0.offset': { ...signed, alongside: withSchema },
  'columns.0.factor': { ...signed, alongside: withSchema },
  'columns.0.bins': {
    valid: [['0', '18', '65.5']],
    nonsense: [['1'], ['0', 'much']],
    alongside: { ...withSchema, architecture: { preset: 'tabular' } },
  },
  classes: { valid: [['a', 'b', 'c']], nonsense: [['a'], ['a', '']], alongside: withSchema },
  'target.offset': { ...signed, alongside: withTarget },
  'target.factor': { ...signed, alongside: withTarget },
  'target.nonNegative': { valid: [true], alongside: { ...withTarget, 'data.columnEncoding': 'extended' } },
};

const sentFile = { node: 'west', cid: `bafyrei${'a'.repeat(52)}` };
const withOwnFile = { ...withSchema, 'data.ownFiles': [sentFile] };

const OWN_FILES: Readonly<Record<string, Sample>> = {
  node: { valid: ['east'], nonsense: [''] },
  cid: { valid: [`bafyrei${'e'.repeat(52)}`], nonsense: ['', NOTHING] },
  label: { valid: ['outcome'], nonsense: [''] },
  'dialect.separator': { valid: ['comma'] },
  'dialect.decimal': { valid: ['point'] },
  'dialect.header': { valid: ['present'] },
  'dialect.dates': { valid: ['dayFirst'] },
  'dialect.sheet': { valid: ['Sheet1'], nonsense: [''] },
  'dialect.encoding': { valid: ['windows-1251'], nonsense: [''] },
};

const LISTED: Readonly<Record<string, Sample>> = {
  'ValidatorNode.network': { valid: ['other'], nonsense: ['Flock', 'a.b', '9'] },
  'ValidatorNode.queue': { valid: ['gpus'], nonsense: ['Team A', '-'] },
  'ValidatorNode.image': {
    valid: ['murmuration:next', 'registry.example/murmuration@sha256:abc'],
    nonsense: [`registry.example/${NOTHING}:1`, 'a b', '-x', 'a:::b'],
  },
  'ValidatorNode.imagePullSecrets': {
    valid: [[{ name: NOTHING }], []],
    nonsense: [[{ name: 'a' }, { name: 'a' }], [{}], [null]],
  },
  'ValidatorNode.imagePullSecrets.0.name': objectName,
  'ValidatorNode.resources.requests': {
    valid: [{ cpu: '20m', memory: '128Mi' }, {}, { cpu: 1 }],
    nonsense: [
      { cpu: '5000', memory: '1Mi' },
      { memory: '1Gi' },
      { 'no such resource': 1 },
      { gold: 1 },
      { 'example.com/gold': 1 },
      { cpu: 'much' },
    ],
  },
  'ValidatorNode.resources.limits': {
    valid: [{ memory: '1Gi' }, {}, { memory: '512Mi', cpu: 2 }],
    nonsense: [
      { memory: '1Mi' },
      { cpu: '1m' },
      { 'a b': 1 },
      { gold: 1 },
      { 'example.com/gold': '1500m' },
      { cpu: -1 },
    ],
  },
  'ValidatorNode.resources.gpu.resourceName': {
    valid: ['example.com/gpu'],
    nonsense: ['nvidia.com', '-./_', 'kubernetes.io/gpu', 'Example.com/gpu', 'requests.example.com/gpu'],
    alongside: { 'resources.gpu.resourceClaims': undefined },
  },
  'ValidatorNode.resources.gpu.resourceClaims': {
    valid: [[{ name: 'gpu', resourceClaimName: NOTHING }]],
    nonsense: [
      [
        { name: 'gpu', resourceClaimName: 'a' },
        { name: 'gpu', resourceClaimName: 'b' },
      ],
      [{ name: 'gpu' }],
      [{ name: 'gpu', resourceClaimName: 'a', resourceClaimTemplateName: 'b' }],
    ],
    alongside: { 'resources.gpu.resourceName': undefined },
  },
  'ValidatorNode.resources.gpu.resourceClaims.0.name': {
    ...objectName,
    alongside: { 'resources.gpu.resourceClaims.0.resourceClaimName': NOTHING, 'resources.gpu.resourceName': undefined },
  },
  'ValidatorNode.resources.gpu.resourceClaims.0.resourceClaimName': {
    ...objectName,
    alongside: { 'resources.gpu.resourceClaims.0.name': 'gpu', 'resources.gpu.resourceName': undefined },
  },
  'ValidatorNode.resources.gpu.resourceClaims.0.resourceClaimTemplateName': {
    ...objectName,
    alongside: { 'resources.gpu.resourceClaims.0.name': 'gpu', 'resources.gpu.resourceName': undefined },
  },
  'ValidatorNode.storage.size': {
    valid: ['2Gi', '1536Mi', '1024Mi', '1.5Gi'],
    nonsense: ['1Mi', '0', 'much', '-1Gi', '9999999Ei', '1n'],
  },
  'ValidatorNode.storage.storageClassName': { valid: [BROUGHT.fixedClass], nonsense: [NOTHING, 'Fast', 'a b'] },
  'ValidatorNode.identity.secretRef.name': {
    valid: [BROUGHT.identity],
    nonsense: [NOTHING, BROUGHT.shapeless, BROUGHT.garbled, 'a b'],
  },
  'ValidatorNode.stake.keySecretRef.name': {
    valid: [...BROUGHT.stakeKeys],
    nonsense: [NOTHING, BROUGHT.shapeless, BROUGHT.garbled, 'a b'],
  },
  'ValidatorNode.data.claimName': {
    valid: [BROUGHT.claim],
    nonsense: [NOTHING, 'a b'],
    alongside: { 'data.configMap': undefined },
  },
  'ValidatorNode.data.configMap': {
    valid: [BROUGHT.configMap],
    nonsense: [NOTHING, 'a b'],
    alongside: { 'data.claimName': undefined },
  },
  'ValidatorNode.data.file': {
    valid: ['rows/train.csv'],
    nonsense: ['../secret', '/etc/passwd', 'a b', '.hidden'],
    alongside: OWN_FILE,
  },
  'ValidatorNode.data.label': { valid: ['class', 'ümlaut "$(quoted)"'], nonsense: ['', '\n'], alongside: OWN_FILE },
  ...mappingSamples('ValidatorNode', 'data.mapping', OWN_FILE),
  'ValidatorNode.data.dialect.separator': { valid: ['comma'], nonsense: ['NoSuchChoice'], alongside: OWN_FILE },
  'ValidatorNode.data.dialect.decimal': { valid: ['point'], nonsense: ['NoSuchChoice'], alongside: OWN_FILE },
  'ValidatorNode.data.dialect.header': { valid: ['present'], nonsense: ['NoSuchChoice'], alongside: OWN_FILE },
  'ValidatorNode.data.dialect.dates': { valid: ['dayFirst'], nonsense: ['NoSuchChoice'], alongside: OWN_FILE },
  'ValidatorNode.data.dialect.sheet': { valid: ['Sheet1'], nonsense: [''], alongside: OWN_FILE },
  'ValidatorNode.data.dialect.encoding': { valid: ['windows-1251'], nonsense: [''], alongside: OWN_FILE },
  'ValidatorNode.podTemplate.metadata.labels': labelMap,
  'ValidatorNode.podTemplate.metadata.annotations': stringMap({ note: 'any text at all' }),
  'ValidatorNode.podTemplate.spec': {
    valid: [{ priorityClassName: '' }, { tolerations: [{ key: 'gpu', operator: 'Exists' }] }, {}],
    nonsense: [
      { nodeSelector: { zone: NOTHING } },
      { containers: 'none' },
      { containers: null },
      { containers: [{ name: 'validator', image: null }] },
      { containers: [{ name: 'extra' }] },
      { containers: [{ name: 'validator', env: [{ name: 'A=B' }] }] },
      { volumes: [{ name: 'no such volume' }] },
      { hostname: 5 },
      { restartPolicy: 'Perhaps' },
      { terminationGracePeriodSeconds: -1 },
      { noSuchField: true },
      { priorityClassName: NOTHING },
    ],
  },
  'ValidatorFleet.template.metadata.labels': labelMap,
  'ValidatorFleet.template.metadata.annotations': {
    ...stringMap({ note: 'any text at all' }),
    nonsense: [
      ...(stringMap({}).nonsense ?? []),
      { 'murmuration.dev/cordoned-by-fleet': 'true' },
      { 'murmuration.dev/replace-pod': 'x' },
      { 'murmuration/shape': 'x' },
    ],
  },
  'ValidatorFleet.updateStrategy.maxUnavailable': {
    valid: [2, '50%', '100%'],
    nonsense: [0, -1, 1001, '0%', '101%', 'all'],
  },
  'Model.network': { valid: ['other'], nonsense: ['Flock', 'a.b'] },
  'Model.architecture.preset': {
    valid: ['logistic', 'cnn'],
    nonsense: ['text', 'pegasos'],
    alongside: { 'architecture.layers': undefined, 'architecture.from': undefined },
  },
  'Model.architecture.vocabulary': {
    valid: [5000],
    alongside: { ...start, 'architecture.from': undefined, 'architecture.preset': 'text' },
  },
  'Model.architecture.lambda': {
    ...decimalText,
    alongside: { ...start, 'architecture.from': undefined, 'architecture.preset': 'pegasos', 'data.classes': 2 },
  },
  'Model.architecture.from.url': {
    valid: ['https://data.example/model.json'],
    nonsense: ['ftp://data.example/a', 'https://a b', NOTHING],
    alongside: { ...start, 'architecture.from.claim': undefined, 'architecture.from.sha256': SHA },
  },
  'Model.architecture.from.claim.claimName': {
    valid: [BROUGHT.claim],
    nonsense: [NOTHING, 'a b'],
    alongside: {
      ...start,
      'architecture.from.url': undefined,
      'architecture.from.claim.path': 'model.json',
      'architecture.from.sha256': SHA,
    },
  },
  'Model.architecture.from.claim.path': {
    valid: ['model/model.json'],
    nonsense: ['../up', '/abs'],
    alongside: {
      ...start,
      'architecture.from.url': undefined,
      'architecture.from.claim.claimName': BROUGHT.claim,
      'architecture.from.sha256': SHA,
    },
  },
  'Model.architecture.from.sha256': {
    valid: [SHA],
    nonsense: ['E'.repeat(64), 'abc'],
    alongside: {
      ...start,
      'architecture.from.url': 'https://data.example/model.json',
      'architecture.from.claim': undefined,
    },
  },
  'Model.architecture.layers': {
    valid: [[{ class_name: 'Dense', config: { units: 10, activation: 'softmax' } }]],
    nonsense: [[{}], [{ class_name: 'Dense', config: { units: -5, activation: NOTHING } }]],
    alongside: { 'architecture.preset': undefined },
  },
  'Model.architecture.layers.0.class_name': { valid: ['Flatten'], alongside: { 'architecture.preset': undefined } },
  'Model.architecture.layers.0.config': {
    valid: [{ units: 5 }, {}],
    nonsense: [{ units: { deep: { er: [] } } }, { units: 'many' }, { blob: 'x'.repeat(1_100_000) }],
    alongside: { 'architecture.preset': undefined, 'architecture.layers.0.class_name': 'Dense' },
  },
  ...Object.fromEntries(
    Object.entries({
      name: { valid: ['hidden'], nonsense: ['x'.repeat(300)] },
      module: { valid: ['keras.layers'], nonsense: ['x'.repeat(300)] },
      registered_name: { valid: ['Dense'], nonsense: ['x'.repeat(300)] },
      inbound_nodes: { valid: [[]], nonsense: [['hidden']] },
    }).map(([field, sample]) => [
      `Model.architecture.layers.0.${field}`,
      { ...sample, alongside: { 'architecture.preset': undefined, 'architecture.layers.0.class_name': 'Dense' } },
    ]),
  ),
  'Model.architecture.keras': {
    valid: ['{"class_name": "Sequential", "config": {"layers": [{"class_name": "Dense", "config": {"units": 10}}]}}'],
    nonsense: ['{', '[]'],
    alongside: { ...start, 'architecture.from': undefined },
  },
  ...Object.fromEntries(
    Object.entries(PRETRAINED).map(([field, sample]) => [`Model.architecture.pretrained.${field}`, sample]),
  ),
  ...Object.fromEntries(Object.entries(SCHEMA).map(([field, sample]) => [`Model.data.schema.${field}`, sample])),
  'Model.data.ownFiles': { valid: [[sentFile]], nonsense: [[{}]], alongside: withSchema },
  ...Object.fromEntries(
    Object.entries(OWN_FILES).map(([field, sample]) => [
      `Model.data.ownFiles.0.${field}`,
      { ...sample, alongside: withOwnFile },
    ]),
  ),
  ...mappingSamples('Model', 'data.ownFiles.0.mapping', withOwnFile),
  'Model.data.minRows': { valid: [30], alongside: withSchema },
  'Model.data.text': { valid: [['title', 'body']], nonsense: [[], ['']], alongside: withHub },
  'Model.data.source.builtin': { valid: ['spambase'], alongside: source('builtin') },
  'Model.data.source.url': {
    valid: ['https://data.example/a.csv'],
    nonsense: ['ftp://data.example/a', 'https://a b', NOTHING],
    alongside: { ...source('url'), 'data.sha256': SHA },
  },
  'Model.data.source.configMap.name': {
    valid: [BROUGHT.configMap],
    nonsense: [NOTHING, 'a b'],
    alongside: source('configMap'),
  },
  'Model.data.source.configMap.key': {
    valid: ['train.csv'],
    nonsense: ['a/b', '..'],
    alongside: { ...source('configMap'), 'data.source.configMap.name': BROUGHT.configMap },
  },
  'Model.data.source.claim.claimName': {
    valid: [BROUGHT.claim],
    nonsense: [NOTHING, 'a b'],
    alongside: { ...source('claim'), 'data.source.claim.path': 'train.csv' },
  },
  'Model.data.source.claim.path': {
    valid: ['rows/train.csv'],
    nonsense: ['../up', '/abs'],
    alongside: { ...source('claim'), 'data.source.claim.claimName': BROUGHT.claim },
  },
  'Model.data.source.upload.cid': {
    valid: [UPLOAD],
    nonsense: [NOTHING, UPLOAD.toUpperCase()],
    alongside: { ...source('upload'), 'data.source.upload.file': 'train.csv' },
  },
  'Model.data.source.upload.file': {
    valid: ['März 2026.csv'],
    nonsense: [''],
    alongside: { ...source('upload'), 'data.source.upload.cid': UPLOAD },
  },
  'Model.data.format': { valid: ['csv'], nonsense: ['idx', 'images'] },
  'Model.data.shape': { valid: [[8, 8, 1], [64]], nonsense: [[], [0], [1, 2, 3, 4, 5], ['8']] },
  'Model.data.labels.file': {
    valid: ['labels.gz'],
    nonsense: ['../up', '/abs', 'a b'],
    alongside: { 'data.format': 'auto' },
  },
  'Model.data.labels.sha256': {
    valid: [SHA],
    nonsense: ['E'.repeat(64), 'abc'],
    alongside: { 'data.format': 'auto', 'data.labels.file': 'labels.gz' },
  },
  'Model.data.sha256': { valid: [SHA], nonsense: ['E'.repeat(64), 'abc'] },
  'Model.data.label': { valid: ['class', 'ümlaut "quoted"'], nonsense: ['\n', '\u0000'] },
  'Model.data.ignore': { valid: [['id'], ['first', '3']], nonsense: [[], [''], ['\n']] },
  'Model.data.split.group': { valid: ['patient', '3'], nonsense: ['', '\n'] },
  'Model.data.split.time': { valid: ['day', 'first'], nonsense: ['', '\n'] },
  'Model.data.words': { valid: [['comment']], nonsense: [[], ['']], alongside: { 'data.columnEncoding': 'extended' } },
  'Model.data.keep': { valid: [['code'], ['2']], nonsense: [[], ['']] },
  'Model.data.categories': { valid: [['code'], ['2']], nonsense: [[], ['']] },
  'Model.data.dialect.sheet': { valid: ['Sheet1'], nonsense: ['', 'x'.repeat(254)] },
  'Model.data.dialect.encoding': { valid: ['windows-1251'], nonsense: ['', 'x'.repeat(33)] },
  'Model.data.scale': decimalText,
  'Model.data.users.maxRows': { valid: [2000], alongside: { 'data.users.maxRowsPerUser': 1 } },
  'Model.learning.optimizer.learningRate': decimalText,
  'Model.learning.optimizer.maxVelocity': { valid: ['0.5', '1000'], nonsense: ['0', '-1', ''] },
  'Model.learning.optimizer.momentum': { valid: ['0', '0.9'], nonsense: ['1', '0,9', ''] },
  'Model.data.tokenization': { valid: [2, 3], nonsense: [1, 4], alongside: withChats },
  'Model.serving.allowedOrigins': { valid: [['https://chat.example']], nonsense: [['*'], ['chat.example']] },
  'Model.learning.epochs': { valid: [1], alongside: withChats },
  'Model.learning.gradientAccumulationSteps': { valid: [4], alongside: withChats },
  'Model.learning.optimizer.warmupSteps': { valid: [10], alongside: withChats },
  'Model.learning.optimizer.nesterov': { valid: [true, false], alongside: withChats },
  'Model.learning.optimizer.schedule': { valid: ['cosine'], alongside: withChats },
  'Model.learning.optimizer.decaySteps': { valid: [2000] },
  'Model.learning.merge': { valid: ['mean'], nonsense: ['limited'], alongside: { 'learning.mergeLimit': undefined } },
  'Model.learning.mergeLimit': { valid: [5], alongside: { 'learning.merge': 'limited' } },
  'Model.learning.strategy': { valid: ['outer', 'federated', 'grouped'] },
  'Model.learning.tokens.capacity': { valid: [30], alongside: { 'learning.tokens.reserve': 5 } },
  'Model.learning.tokens.reserve': { valid: [5], alongside: { 'learning.tokens.capacity': 20 } },
  'Model.learning.compression.partitions': { valid: [4], alongside: { 'learning.strategy': 'gossip' } },
  'Model.learning.compression.topK': {
    valid: ['0.03', '1'],
    nonsense: ['0', '1.5', '3%', ''],
    alongside: { 'learning.strategy': 'outer' },
  },
  'Model.learning.compression.rank': { valid: [2], alongside: { 'learning.strategy': 'outer' } },
  'Model.learning.outer.learningRate': { ...fractionText, alongside: { 'learning.strategy': 'outer' } },
  'Model.learning.outer.momentum': { ...fractionText, alongside: { 'learning.strategy': 'outer' } },
  'Model.learning.outer.consensus': { ...fractionText, alongside: { 'learning.strategy': 'outer' } },
  'Model.learning.aggregator.groups': { valid: [2], alongside: { 'learning.strategy': 'grouped' } },
  'Model.learning.aggregator.waitSeconds': { valid: [5], alongside: { 'learning.strategy': 'federated' } },
  'Model.learning.aggregator.silentSeconds': { valid: [5], alongside: { 'learning.strategy': 'federated' } },
  'Model.learning.privacy.epsilon': { valid: ['0.5', '8'], nonsense: ['0', '101', 'inf'], alongside: withPrivacy },
  'Model.learning.privacy.delta': { valid: ['0.000001'], nonsense: ['0', '0.5', '1e-5'], alongside: withPrivacy },
  'Model.learning.privacy.clip': { ...decimalText, alongside: withPrivacy },
  'Model.learning.privacy.totalEpsilon': { valid: ['5'], nonsense: ['0', '1001', 'inf'], alongside: withPrivacy },
  'Model.learning.privacy.otherRows': { valid: ['children'], nonsense: ['', 'Other People'], alongside: withPrivacy },
  'Model.learning.privacy.steps': { valid: [500], alongside: withPrivacy },
  'Model.learning.privacy.samplingRate': { valid: ['0.1', '1'], nonsense: ['0', '2', '1%'], alongside: withPrivacy },
  'Model.learning.audit': { valid: [{}], nonsense: [{ share: '0.5' }] },
  'Model.learning.stopAtTarget': { valid: [true], alongside: { 'learning.target': { value: '0.5' } } },
  'Model.learning.target.metric': { valid: ['loss'], alongside: { 'learning.target.value': '0.5' } },
  'Model.learning.target.value': { valid: ['0.5', '1'], nonsense: ['1.5', 'all', '', '95%'] },
  'Model.backup.url': { valid: ['s3://models/digits'], nonsense: ['https://data.example/a', 's3://', NOTHING] },
  'Model.serving.version': { valid: ['best', 'latest', CID, '500'], nonsense: ['newest', '0500', 'Best'] },
  'Model.serving.gate.minLead': { valid: ['0', '0.5', '1'], nonsense: ['half', '1.5', '-1'] },
  'Model.learning.resumeFrom': { valid: [CID, '500'], nonsense: ['best', '0500'] },
  'Model.learning.validatorSelector': labelMap,
  'Model.serving.validatorSelector': labelMap,
  'Model.serving.service.annotations': stringMap({ note: 'any text at all' }),
  'Model.serving.apiKeySecretRef.name': objectName,
  'Model.serving.apiKeySecretRef.key': {
    valid: ['token'],
    nonsense: ['a/b', 'a b'],
    alongside: { 'serving.apiKeySecretRef.name': BROUGHT.shapeless },
  },
  'Model.data.missingValues': { valid: [['-999'], []], nonsense: [['x'.repeat(65)], [-999]] },
  'Model.learning.commonRounds.maxShare': { valid: ['0.4', '1'], nonsense: ['2', ''] },
  'Model.learning.secureSum': { valid: [true, false], alongside: { 'learning.commonRounds': {} } },
  'Model.learning.skipAbsentOwners': {
    valid: [true, false],
    alongside: { ...withPrivacy, 'learning.commonRounds': {}, 'learning.secureSum': true },
  },
  'Model.learning.earlyStopping.minDelta': { valid: ['0', '0.001'], nonsense: ['-1', ''] },
  'Model.learning.optimizer.weightDecay': { valid: ['0', '0.001'], nonsense: ['-1', '1e', ''] },
  'Model.learning.classWeights.byClass': {
    valid: [{ '3': '2' }],
    nonsense: [{ '3': '0' }, { '3': 'much' }],
    alongside: { 'learning.classWeights.balanced': undefined },
  },
  'Model.learning.classWeights.balanced': {
    valid: [true],
    nonsense: [false],
    alongside: { 'learning.classWeights.byClass': undefined },
  },
  'Model.versions.quorum': { valid: ['3/4', '1/1'], nonsense: ['1/2', '4/3', '2', '0/1', 'most', '2/0'] },
  'ModelShard.modelRef.name': objectName,
  'ModelShard.index': { valid: [1] },
  'ModelShard.of': { valid: [8] },
  'ModelShard.placement.spread': {
    valid: ['topology.kubernetes.io/zone'],
    nonsense: ['a b', '-', 'example.com/no-such-label'],
  },
  'ModelShard.placement.nodeSelector': {
    ...labelMap,
    nonsense: [{ zone: NOTHING }, ...(labelMap.nonsense ?? [])],
  },
  'ModelShard.versionCid': { valid: [CID], nonsense: ['baaaaaaaaaaa', 'Qm', 'bafyrei1'] },
  'Network.owner': { valid: ['clinic-b'], nonsense: ['Upper', 'a.b', ''] },
  'Network.seats': { valid: [[{ node: NOTHING }]], nonsense: [[], [{ node: NOTHING }, { node: NOTHING }]] },
  'Network.seats.0.node': objectName,
  'Network.seats.0.address': { valid: ['a.example:4003', '[::1]:1'], nonsense: ['a.example', 'a:65536', 'a/b:1'] },
  'Network.seats.0.service.type': {
    valid: ['NodePort', 'LoadBalancer', 'ClusterIP'],
    alongside: { 'seats.0.address': 'a.example:443' },
  },
  'Network.seats.0.service.nodePort': { valid: [30_403], alongside: { 'seats.0.service.type': 'NodePort' } },
  'Network.seats.0.service.annotations': {
    ...stringMap({ team: 'birds' }),
    alongside: { 'seats.0.service.type': 'NodePort' },
  },
  'Network.proxy.secretRef.name': objectName,
  'Network.agreements': { valid: ['{"agreements":[]}'], nonsense: ['{', 'agreed'] },
  'Network.approved': { valid: [[SHA]], nonsense: [['abc']] },
  'Network.blocked': { valid: [['clinic-b']], nonsense: [['clinic-a'], ['Upper']] },
  'Network.addresses': { valid: [[{ owner: 'clinic-b', addresses: ['b.example:4003'] }]], nonsense: [[{}]] },
  'Network.addresses.0.owner': {
    valid: ['clinic-b'],
    nonsense: ['Upper'],
    alongside: { addresses: [{ addresses: ['b.example:4003'] }] },
  },
  'Network.addresses.0.addresses': {
    valid: [['b.example:4003']],
    nonsense: [[], ['b.example']],
    alongside: { addresses: [{ owner: 'clinic-b' }] },
  },
  ...CHAIN_SAMPLES,
  ...GRANT_SAMPLES,
  ...PIPELINE_SAMPLES,
  ...WORKER_SAMPLES,
  'StakeKeyReservation.publicKey': { valid: [KEY], nonsense: ['abc', 'A'.repeat(64)] },
  'StakeKeyReservation.nodeRef.namespace': objectName,
  'StakeKeyReservation.nodeRef.name': objectName,
  'StakeKeyReservation.nodeRef.uid': { valid: ['some-uid'], nonsense: [' ', '\n'] },
};

/** Samples by kind and path. */
export const SAMPLES = withCodeSamples(withVllmSamples(LISTED));
