/** What each field of a Model's spec affects. The schemas define types and defaults. See ADR 52. */
import { isWebUrl } from '../grants.ts';
import { fieldAt } from '../rules.ts';
import { isVersionNumber } from './history.ts';
import { ALL_LINEAR } from './pretrained.ts';

/** Oldest first. */
export const RELEASES = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0'] as const;
export type Release = (typeof RELEASES)[number];

/**
 * A part of a spec that is hashed or published.
 * - `training`: what defines training. Manifests have its digest.
 * - `validation`: what defines the validation loss. Losses are compared only if its digests are equal.
 * - `audit`: all that a step depends on, but not where files come from. Claims have its digest.
 * - `evidence`: what other owners and clients see in an accusation.
 */
export type View = 'training' | 'validation' | 'audit' | 'evidence';

/** Each default is the cautious choice. */
export interface SpecField {
  readonly since: Release;
  /** What validators of earlier releases do with a Model that has the field. Default: refuse. */
  readonly olderReaders?: 'ignore' | 'refuse';
  /** Values that validators before a release must refuse, although they know or may ignore the field. */
  readonly newValues?: Readonly<Partial<Record<Release, (value: unknown, spec: object) => boolean>>>;
  /** In agreements and jobs. local: each owner sets it. derived: it follows from the agreement. Default: forbidden. */
  readonly sharing?: 'agreed' | 'local' | 'derived' | 'forbidden';
  /** What to do where it is forbidden. Default: remove it. */
  readonly instead?: string;
  /** Default: those of its parent, all without a parent, and none for a Secret. */
  readonly views?: readonly View[];
  /** Training reads neither it nor its fields, so a change does not restart the trainer. Default: it does. */
  readonly keepsTrainer?: true;
  /** What it makes validators read. */
  readonly access?: 'url' | 'secret' | 'volume';
  /** For a Secret: the fields that decide who receives it. Default: its parent. */
  readonly sentTo?: readonly string[];
  /** For an object: its fields that came with it, and need no row of their own. */
  readonly fields?: readonly string[];
}

type Details = Omit<SpecField, 'since' | 'sharing'>;
const agreed = (since: Release, details: Details = {}): SpecField => ({ since, sharing: 'agreed', ...details });
const local = (since: Release, details: Details = {}): SpecField => ({ since, sharing: 'local', ...details });
const oneOf = (values: readonly unknown[]) => (value: unknown) => values.includes(value);

const ALL: readonly View[] = ['training', 'validation', 'audit', 'evidence'];
const STEPS: readonly View[] = ['training', 'audit', 'evidence'];
const ORIGIN: readonly View[] = ['training', 'evidence'];
const CLAIM: Details = { access: 'volume', fields: ['claimName', 'path'] };
const SECRET: Details = { access: 'secret', fields: ['name', 'key'] };
const FILE_URL: Details = { access: 'url', newValues: { '0.4.0': (url) => !isWebUrl(String(url)) } };
const withLora = (_: unknown, spec: object): boolean => fieldAt(spec, 'architecture.pretrained.lora') !== undefined;
const USE_URL = 'use data.source.url, or remove data.source and set data.schema';

/** A parent comes before its fields. The items of a list have the path of the list. */
const TABLE: Readonly<Record<string, SpecField>> = {
  network: local('0.1.0', { views: ['evidence'] }),
  // The operator does not follow it for an agreement or a job, and says so.
  suspend: local('0.5.0', {
    views: [],
    keepsTrainer: true,
    olderReaders: 'ignore',
    newValues: { '0.5.0': oneOf([true]) },
  }),
  task: agreed('0.3.0', { views: STEPS, olderReaders: 'ignore', newValues: { '0.3.0': oneOf(['regression']) } }),

  architecture: agreed('0.1.0', { views: STEPS, fields: ['vocabulary', 'lambda'] }),
  'architecture.preset': agreed('0.1.0', { newValues: { '0.4.0': oneOf(['tabular']) } }),
  'architecture.layers': agreed('0.1.0', { fields: ['config'] }),
  'architecture.layers.class_name': agreed('0.1.0', {
    newValues: {
      '0.3.0': oneOf([
        ...['ReLU', 'LeakyReLU', 'Softmax', 'SpatialDropout1D', 'SpatialDropout2D'],
        ...['DepthwiseConv2D', 'SeparableConv2D', 'Add', 'Concatenate', 'LSTM', 'GRU'],
      ]),
    },
  }),
  'architecture.layers.inbound_nodes': agreed('0.3.0'),
  'architecture.layers.name': agreed('0.3.0', { olderReaders: 'ignore' }),
  'architecture.layers.module': agreed('0.3.0', { olderReaders: 'ignore' }),
  'architecture.layers.registered_name': agreed('0.3.0', { olderReaders: 'ignore' }),
  'architecture.layers.build_config': agreed('0.3.0', { olderReaders: 'ignore' }),
  'architecture.keras': agreed('0.3.0'),
  'architecture.from': agreed('0.1.0', {
    views: ORIGIN,
    fields: ['sha256'],
    newValues: { '0.4.0': (_, spec) => fieldAt(spec, 'architecture.pretrained') !== undefined, '0.5.0': withLora },
  }),
  'architecture.from.url': agreed('0.1.0', FILE_URL),
  'architecture.from.claim': { since: '0.1.0', ...CLAIM, instead: 'use architecture.from.url' },
  'architecture.pretrained': agreed('0.3.0', { fields: ['hub', 'revision'] }),
  'architecture.pretrained.quantize': agreed('0.3.0', { newValues: { '0.4.0': oneOf(['int4']) } }),
  'architecture.pretrained.claim': { since: '0.3.0', ...CLAIM, instead: 'use architecture.pretrained.hub' },
  'architecture.pretrained.endpoint': agreed('0.3.0', { views: [] }),
  'architecture.pretrained.tokenSecretRef': {
    since: '0.3.0',
    ...SECRET,
    sentTo: ['architecture.pretrained.endpoint', 'architecture.pretrained.hub'],
    instead: 'use a repository that needs no token',
  },
  'architecture.pretrained.lora': agreed('0.3.0', { fields: ['rank', 'alpha'] }),
  'architecture.pretrained.lora.targetModules': agreed('0.3.0', {
    newValues: { '0.4.0': (targets) => Array.isArray(targets) && targets.includes(ALL_LINEAR) },
  }),
  'architecture.pretrained.lora.quantizedBase': agreed('0.4.0'),
  'architecture.pretrained.lora.maxLength': agreed('0.4.0'),
  // features.ts refuses it in agreements and jobs.
  'architecture.pretrained.adapter': agreed('0.4.0', { views: ORIGIN, fields: ['hub', 'revision', 'ignoreBaseName'] }),
  'architecture.pretrained.adapter.claim': { since: '0.4.0', ...CLAIM },
  'architecture.pretrained.adapter.upload': { since: '0.5.0', fields: ['cid'] },
  'architecture.pretrained.chatTemplate': agreed('0.5.0'),

  data: agreed('0.1.0', { fields: ['shape', 'label', 'classes', 'scale'] }),
  'data.source': agreed('0.1.0', { views: ORIGIN, fields: ['builtin'] }),
  'data.source.url': agreed('0.1.0', FILE_URL),
  'data.source.configMap': { since: '0.1.0', access: 'volume', fields: ['name', 'key'], instead: USE_URL },
  'data.source.claim': { since: '0.1.0', ...CLAIM, instead: USE_URL },
  'data.source.upload': { since: '0.4.0', fields: ['cid', 'file'], instead: USE_URL },
  'data.sha256': agreed('0.1.0', { views: STEPS }),
  'data.format': agreed('0.1.0', { newValues: { '0.3.0': oneOf(['parquet', 'jsonl', 'xlsx']) } }),
  'data.labels': agreed('0.1.0', { fields: ['file', 'sha256'] }),
  'data.text': agreed('0.3.0'),
  'data.ignore': agreed('0.2.0'),
  'data.keep': agreed('0.7.0'),
  'data.categories': agreed('0.2.0'),
  'data.missing': agreed('0.2.0'),
  'data.columnEncoding': agreed('0.5.0'),
  'data.classLabels': agreed('0.5.0'),
  'data.tokenization': agreed('0.5.0'),
  'data.words': agreed('0.5.0'),
  'data.missingValues': agreed('0.3.0'),
  'data.dialect': agreed('0.2.0', { fields: ['separator', 'decimal', 'header', 'dates', 'encoding'] }),
  'data.dialect.sheet': agreed('0.3.0'),
  'data.split': agreed('0.1.0', { fields: ['seed', 'testRows'] }),
  'data.split.explicit': agreed('0.4.0'),
  'data.split.maxTestRows': agreed('0.7.0'),
  'data.split.validationRows': agreed('0.3.0'),
  'data.split.group': agreed('0.5.0'),
  'data.split.findGroups': agreed('0.7.0'),
  'data.split.time': agreed('0.5.0'),
  'data.split.given': agreed('0.5.0'),
  'data.partition': agreed('0.1.0', { views: STEPS }),
  'data.ownFiles': local('0.4.0', { views: [], fields: ['node', 'cid', 'label'] }),
  'data.ownFiles.dialect': local('0.4.0', { fields: ['separator', 'decimal', 'header', 'dates', 'encoding', 'sheet'] }),
  'data.ownFiles.mapping': local('0.6.0', { fields: ['header'] }),
  'data.ownFiles.mapping.columns': local('0.6.0', { fields: ['name', 'from', 'unknown', 'factor', 'absent'] }),
  'data.ownFiles.mapping.columns.values': local('0.6.0', { fields: ['from', 'to'] }),
  // It decides only who trains.
  'data.minRows': agreed('0.6.0', {
    views: [],
    newValues: { '0.7.0': (_, spec) => fieldAt(spec, 'code') !== undefined },
  }),
  'data.schema': agreed('0.3.0', { fields: ['classes'] }),
  'data.schema.columns': agreed('0.3.0', {
    fields: ['name', 'kind', 'categories', 'unit', 'fill', 'offset', 'factor'],
  }),
  'data.schema.columns.bins': agreed('0.4.0'),
  'data.schema.columns.open': agreed('0.7.0'),
  'data.schema.target': agreed('0.3.0', { fields: ['offset', 'factor'] }),
  'data.schema.target.nonNegative': agreed('0.5.0'),
  // It only repeats whether there is a source.
  'data.probe': agreed('0.3.0', { views: ['audit', 'evidence'], olderReaders: 'ignore' }),
  // Another owner must not let strangers in.
  'data.users': { since: '0.1.0', views: STEPS, fields: ['retainSeconds', 'maxRows', 'maxRowsPerUser'] },

  // features.ts refuses it in jobs. With tensors, its local fields are in no view, since owners differ in them.
  code: agreed('0.5.0', { views: ['training', 'validation'], fields: [] }),
  'code.runtime': local('0.5.0'),
  'code.upload': local('0.5.0', { fields: ['cid', 'file'] }),
  'code.image': local('0.5.0'),
  'code.command': local('0.5.0'),
  'code.config': local('0.5.0'),
  'code.nodeConfig': local('0.6.0', { fields: ['node', 'config'] }),
  'code.loss': local('0.5.0'),
  'code.best': agreed('0.6.0', { fields: ['mode', 'metric'] }),
  'code.ignoreStrategy': local('0.5.0'),
  'code.timeoutSeconds': local('0.5.0', { views: [] }),
  // More rounds continue from the last one. They need a last version of their own, as more epochs do.
  'code.rounds': agreed('0.5.0', { views: ['training'] }),
  'code.tensors': agreed('0.5.0', { fields: ['shapes', 'frozen'] }),
  'code.tensors.method': agreed('0.6.0'),
  'code.imageDigest': agreed('0.5.0', { views: ['training'] }),

  learning: agreed('0.1.0', {
    views: STEPS,
    fields: [
      ...['waitMilliseconds', 'localSteps', 'batchSize', 'checkpointSeconds', 'stopAtTarget'],
      ...['strategy', 'mergeLimit', 'peers', 'fanout'],
    ],
  }),
  'learning.clip': agreed('0.1.0', { newValues: { '0.5.0': oneOf(['curvature']) } }),
  'learning.merge': agreed('0.1.0', { newValues: { '0.4.0': oneOf(['pooled']) } }),
  'learning.explicit': agreed('0.4.0', {
    newValues: { '0.5.0': (names) => Array.isArray(names) && names.some(oneOf(['merge', 'fanout'])) },
  }),
  // It decides only when steps are taken.
  'learning.pace': agreed('0.4.0', { views: [], olderReaders: 'ignore' }),
  // It decides only when weights are merged. Validators that ignore it gossip with the others.
  'learning.commonRounds': agreed('0.6.0', { fields: ['maxShare'] }),
  'learning.commonRounds.asynchronous': agreed('0.7.0'),
  'learning.secureSum': agreed('0.6.0'),
  'learning.skipAbsentOwners': agreed('0.7.0'),
  // The last step follows from the size of one fleet.
  'learning.epochs': { since: '0.4.0', instead: 'use learning.target' },
  'learning.gradientAccumulationSteps': agreed('0.4.0'),
  'learning.weighByRows': agreed('0.4.0'),
  'learning.optimizer': agreed('0.1.0', { fields: ['name', 'learningRate', 'decaySteps'] }),
  'learning.optimizer.warmupSteps': agreed('0.4.0'),
  'learning.optimizer.nesterov': agreed('0.4.0'),
  'learning.optimizer.schedule': agreed('0.4.0'),
  'learning.optimizer.explicit': agreed('0.4.0'),
  // The default optimizer has momentum. Steps without it minimise the same loss.
  'learning.optimizer.momentum': agreed('0.2.0', { olderReaders: 'ignore' }),
  'learning.optimizer.maxVelocity': agreed('0.2.0', { olderReaders: 'ignore' }),
  'learning.optimizer.weightDecay': agreed('0.3.0'),
  'learning.classWeights': agreed('0.3.0', { views: ALL, fields: ['balanced', 'byClass'] }),
  'learning.tokens': agreed('0.1.0', { fields: ['capacity', 'reserve'] }),
  'learning.compression': agreed('0.1.0', { fields: ['partitions', 'topK', 'rank'] }),
  'learning.compression.bits': agreed('0.1.0', { newValues: { '0.7.0': oneOf([4]) } }),
  'learning.compression.explicit': agreed('0.7.0'),
  'learning.outer': agreed('0.1.0', { fields: ['learningRate', 'momentum', 'consensus'] }),
  'learning.aggregator': agreed('0.1.0', { fields: ['groups', 'waitSeconds', 'silentSeconds'] }),
  'learning.privacy': agreed('0.3.0', {
    fields: ['epsilon', 'delta', 'clip', 'steps', 'samplingRate'],
    newValues: { '0.4.0': withLora, '0.6.0': (_, spec) => fieldAt(spec, 'code') !== undefined },
  }),
  // Only the operator reads these two.
  'learning.privacy.totalEpsilon': local('0.7.0', { views: [], keepsTrainer: true, olderReaders: 'ignore' }),
  'learning.privacy.otherRows': local('0.7.0', { views: [], keepsTrainer: true, olderReaders: 'ignore' }),
  'learning.audit': agreed('0.3.0', { fields: [] }),
  // It decides only who computes steps. features.ts refuses it in jobs.
  'learning.workers': agreed('0.4.0', { views: [], fields: ['admit', 'max'] }),
  // The other owners of a joint network replay no forgeries.
  'learning.workers.rollback': { since: '0.5.0', keepsTrainer: true, fields: ['windowSeconds'] },
  'learning.workers.service': local('0.4.0', { fields: ['type', 'nodePort', 'annotations'] }),
  'learning.workers.address': local('0.4.0'),
  'learning.target': agreed('0.1.0', { fields: ['value'] }),
  'learning.target.metric': agreed('0.1.0', {
    newValues: { '0.3.0': oneOf(['balancedAccuracy', 'f1', 'auc', 'rmse', 'mae', 'r2', 'perplexity']) },
  }),
  // Losses are compared anew, or the versions that were given up would stay the best. Other owners need not have the version.
  'learning.resumeFrom': { since: '0.5.0', views: ['training', 'validation'], instead: 'use architecture.from' },
  'learning.earlyStopping': agreed('0.3.0', { fields: ['patience'] }),
  'learning.earlyStopping.explicit': agreed('0.5.0'),
  'learning.earlyStopping.enabled': { since: '0.7.0' },
  'learning.earlyStopping.minDelta': agreed('0.4.0'),
  // features.ts refuses it in agreements and jobs.
  'learning.validatorSelector': agreed('0.4.0', { views: [] }),
  // It trains another copy of the model, which changes no version.
  'learning.baseline': local('0.3.0', { views: ['evidence'], olderReaders: 'ignore' }),

  versions: agreed('0.1.0', { views: ['evidence'], fields: ['everyAge', 'minimumVoters'] }),
  'versions.explicit': agreed('0.4.0'),
  'versions.keep': local('0.1.0', { keepsTrainer: true }),
  'versions.history': local('0.5.0', { views: [], keepsTrainer: true, olderReaders: 'ignore' }),
  'versions.quorum': { since: '0.1.0', sharing: 'derived' },

  shards: agreed('0.1.0', { views: [], keepsTrainer: true, fields: ['chunkBytes'] }),
  'shards.count': local('0.1.0'),
  'shards.replicas': local('0.1.0'),

  // features.ts refuses it in agreements and jobs.
  pipeline: agreed('0.3.0', { views: [], fields: ['stages', 'split'] }),

  serving: local('0.3.0', { views: [], keepsTrainer: true, olderReaders: 'ignore', fields: [] }),
  'serving.version': local('0.3.0', {
    olderReaders: 'ignore',
    newValues: {
      '0.3.0': (value) => value !== 'best' && value !== 'latest',
      '0.5.0': (value) => isVersionNumber(String(value)),
    },
  }),
  // A validator that ignored it would answer with a version that is held back.
  'serving.gate': local('0.5.0', { fields: ['promotion', 'minLead', 'promoted'] }),
  'serving.gate.enabled': local('0.7.0'),
  'serving.receipts': local('0.3.0', { olderReaders: 'ignore', newValues: { '0.3.0': oneOf(['always']) } }),
  'serving.apiKeySecretRef': local('0.3.0', { ...SECRET, sentTo: [] }),
  'serving.validatorSelector': local('0.4.0'),
  // No fleet sleeps while an older validator runs.
  'serving.scaleToZero': local('0.5.0', { olderReaders: 'ignore', fields: ['holdSeconds'] }),
  'serving.allowedOrigins': local('0.5.0', { olderReaders: 'ignore' }),
  'serving.prefixCache': local('0.4.0', { olderReaders: 'ignore' }),
  'serving.service': local('0.4.0', { olderReaders: 'ignore', fields: ['type', 'annotations'] }),

  // One validator that knows it is enough.
  backup: local('0.4.0', {
    views: [],
    keepsTrainer: true,
    olderReaders: 'ignore',
    fields: [],
    newValues: { '0.5.0': withLora },
  }),
  'backup.url': local('0.4.0', { access: 'url', olderReaders: 'ignore' }),
};

/** A row with its defaults. `parent` is empty at the top of the spec. */
export type Field = SpecField &
  Required<Pick<SpecField, 'olderReaders' | 'sharing' | 'views'>> & { readonly path: string; readonly parent: string };

function withDefaults(table: typeof TABLE): ReadonlyMap<string, Field> {
  const all = new Map<string, Field>();
  for (const [path, row] of Object.entries(table)) {
    const parent = path.split('.').slice(0, -1).join('.');
    const inherited = row.access === 'secret' ? [] : (all.get(parent)?.views ?? ALL);
    const { since, olderReaders = 'refuse', sharing = 'forbidden', views = inherited, fields = [] } = row;
    const common = { since, olderReaders, sharing, views };
    all.set(path, { ...row, ...common, path, parent });
    for (const name of fields) all.set(`${path}.${name}`, { ...common, path: `${path}.${name}`, parent: path });
  }
  return all;
}

/** Every field of a Model's spec, by its path. */
export const FIELDS = withDefaults(TABLE);

/** The fields that pass a test, without those whose parent passes it too. */
export function fieldsWhere(test: (field: Field) => boolean): readonly Field[] {
  const passing = [...FIELDS.values()].filter(test);
  return passing.filter(({ parent }) => !passing.some(({ path }) => path === parent));
}
