import { z } from 'zod';
import { ready, statusBase, writtenStatus } from '../conditions.ts';
import { label, object, plainName } from '../metadata.ts';
import { ANNOTATIONS, DEFAULT_NETWORK, NAME_MAX } from '../names.ts';
import { immutable, integer, type Rule, type Transition, text, withRules } from '../rules.ts';
import { heartbeat } from '../state/heartbeat.ts';
import { architecture } from './architecture.ts';
import { auditRules } from './audit.ts';
import { AwaitedVoter, MAX_AWAITED_VOTERS } from './awaited-voters.ts';
import { backup } from './backup.ts';
import { ClassSummary } from './classes.ts';
import { code, codeRules, codeStatus, codeTransition } from './code.ts';
import { codeTensorsTransition } from './code-tensors.ts';
import { ShownRounds } from './common-rounds.ts';
import { commonRoundsRules, commonRoundsTransition } from './common-rounds-rules.ts';
import { curvatureRules } from './curvature.ts';
import { data, IS_TRAINED, type ModelData, writtenData } from './data.ts';
import { explicit, PLACEHOLDERS } from './defaults/encoding.ts';
import { featureRules } from './features.ts';
import { gateRules } from './gate.ts';
import {
  DEFAULT_KEEP,
  heldBackVersion,
  MAX_HISTORY,
  MAX_LISTED_VERSIONS,
  measuredVersion,
  statusMetrics as metrics,
  storedVersion,
} from './history.ts';
import { learning, writtenLearning } from './learning.ts';
import { loraRules } from './lora-rules.ts';
import { TASK_NAMES } from './metrics.ts';
import { pipeline, pipelineRules } from './pipeline.ts';
import { pretrainedStatus } from './pretrained.ts';
import { architectureTransitions, pretrainedRules } from './pretrained-rules.ts';
import { privacyRules, privacyStatus, privacyTransition } from './privacy.ts';
import { MAX_REFUSALS, PeerRefusal } from './refusals.ts';
import { rowWeightsRule } from './row-weights.ts';
import { schemaRules } from './schema-rules.ts';
import { secureSumRules, secureSumTransition } from './secure-sum.ts';
import { receiptRules, serving, writtenServing } from './serving.ts';
import { splitRules } from './split-way.ts';
import { taskRules } from './task-rules.ts';
import { workerRules, workersStatus } from './workers.ts';

const QUORUM = /^[1-9][0-9]{0,2}\/[1-9][0-9]{0,2}$/;

const quorum = withRules(text(QUORUM, 7, 'versions.quorum must be a fraction in quotes such as "2/3".'), [
  {
    cel: `!self.matches(r'${QUORUM.source}') || (int(self.split('/')[0]) * 2 > int(self.split('/')[1]) && int(self.split('/')[0]) <= int(self.split('/')[1]))`,
    says: 'versions.quorum must be more than 1/2 and at most 1/1, or two versions could be certified at once: use "2/3".',
  },
]);

const versions = z.object({
  everyAge: integer(1, 1_000_000_000)
    .optional()
    .describe(
      'A new version is proposed after this many training updates. Default: 500; 100 with LoRA; 5 rounds with code.',
    ),
  keep: integer(1, 100).default(DEFAULT_KEEP).describe('Number of certified versions to keep.'),
  history: integer(0, MAX_HISTORY)
    .optional()
    .describe(
      'Number of versions to keep that answered before a change of data or spec, besides those of keep. Default: 3.',
    ),
  quorum: quorum.default('2/3').describe('Share of the stake that must vote for a version to certify it.'),
  minimumVoters: integer(1, 1000).default(1).describe('Minimum number of validators needed to certify a version.'),
});

const shards = z.object({
  count: integer(1, 256).default(2).describe('Number of ModelShards that a version is divided into.'),
  replicas: integer(1, 100).default(3).describe('Number of validators that hold a copy of each shard.'),
  chunkBytes: integer(1024, 1_048_576)
    .default(131_072)
    .describe('Size of a chunk, in bytes. It is rounded down to a multiple of 4.'),
});

/** Rules about changes of a model's spec. */
export const modelTransitions: readonly Transition[] = [
  immutable('network', 'Create a new Model in the other network.'),
  ...architectureTransitions,
  privacyTransition,
  codeTransition,
  codeTensorsTransition,
  commonRoundsTransition,
  secureSumTransition,
  immutable('pipeline', 'Create a new Model: it shares the stored files of the pretrained model.'),
];

const fields = z.object({
  network: label('network').default(DEFAULT_NETWORK).describe('Network whose validators train the model.'),
  suspend: z
    .boolean()
    .optional()
    .describe('While this is true, the Model is not trained and has no training pods. It goes on answering.'),
  task: z
    .enum(TASK_NAMES)
    .optional()
    .describe(
      'classification: the labels are classes. regression: they are quantities. embedding: a vector for each text or image. ' +
        'generation: a language model. Default: classification.',
    ),
  architecture: architecture
    .prefault({})
    .describe('Architecture of the model. Default: preset tabular for a table, else a small multi-layer perceptron.'),
  data: writtenData
    .optional()
    .describe(
      'Data that the model is trained and tested on. Without them, a pretrained model is served as it is. code needs none.',
    ),
  code: code.optional().describe('Trains with your own code, in a pod beside each validator, instead of architecture.'),
  learning: writtenLearning.prefault({}).describe('How validators train the model together.'),
  versions: versions.prefault({}).describe('When versions are proposed and certified.'),
  shards: shards.prefault({}).describe('How versions are stored on validators.'),
  pipeline: pipeline
    .optional()
    .describe('Divides a pretrained model into stages, which the holders of its shards run.'),
  serving: writtenServing.optional().describe('Which version answers requests for predictions, and who may ask.'),
  backup: backup
    .optional()
    .describe(
      'Writes each version that is to answer to a bucket, from which architecture.from can restore it: the best, the approved or the pinned one.',
    ),
});

const rules: readonly Rule[] = [
  {
    cel: `!has(self.architecture) || !has(self.architecture.preset) || self.architecture.preset != 'pegasos' || (has(self.data) && has(self.data.classes) && self.data.classes == 2)`,
    says: 'architecture.preset pegasos supports two classes only: set data.classes to 2, or use preset: logistic.',
    at: '.architecture',
  },
  {
    cel: `!has(self.task) || self.task != 'regression' || !has(self.data) || !has(self.data.classes)`,
    says: 'data.classes cannot be used with task: regression: remove it.',
    at: '.data.classes',
  },
  {
    cel: `!has(self.learning) || !has(self.learning.validatorSelector) || ${IS_TRAINED}`,
    says: 'learning.validatorSelector needs data to train on: remove it, or use serving.validatorSelector.',
    at: '.learning.validatorSelector',
  },
  {
    cel: `!has(self.suspend) || !self.suspend || ${IS_TRAINED}`,
    says: 'suspend stops training, and this Model has nothing to train: remove it, or suspend the fleet.',
    at: '.suspend',
  },
  ...codeRules,
  ...taskRules,
  ...pretrainedRules,
  ...loraRules,
  ...schemaRules,
  ...splitRules,
  ...privacyRules,
  rowWeightsRule,
  ...curvatureRules,
  ...commonRoundsRules,
  ...secureSumRules,
  ...auditRules,
  ...workerRules,
  ...receiptRules,
  ...gateRules,
  ...pipelineRules,
  ...featureRules,
];

/** The spec of a Model as people write it. A field that is present means itself. `specOf` gives the complete one. */
export const WrittenSpec = withRules(fields, rules, modelTransitions);
export type WrittenSpec = z.output<typeof WrittenSpec>;

/** A Model as the API server stores it, or a manifest that has been parsed. */
export interface WrittenModel {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
  readonly spec: WrittenSpec;
}

/** The complete spec, as charters, agreements and jobs have it. `settingsOf` reads its placeholders. See ADR 42. */
export const ModelSpec = withRules(
  fields.extend({
    data: data.optional(),
    learning: learning.prefault({}),
    versions: versions
      .extend({ everyAge: versions.shape.everyAge.default(PLACEHOLDERS.everyAge), explicit: explicit('everyAge') })
      .prefault({}),
    serving: serving.optional(),
  }),
  rules,
);
export type ModelSpec = z.output<typeof ModelSpec>;

/** The complete spec of a model that is trained. Others are pretrained models that are only stored and served. For a stored spec, see `isTrained`. */
export type TrainingSpec = ModelSpec & { readonly data: ModelData };
export const isTraining = (spec: ModelSpec): spec is TrainingSpec => spec.data !== undefined;
export const TrainingSpec = ModelSpec.refine(isTraining, 'data is required for training.');

const count = z.int().min(0);
/** A measured number as text, such as "0.957". */
const measured = z.string().max(32);

export { metrics as statusMetrics };

const modelStatus = z.object({
  ...statusBase,
  heartbeat,
  ready,
  agreedUid: z
    .string()
    .max(64)
    .optional()
    .describe('In a joint network: the uid of the model in the agreement. Validators know the model by it.'),
  keptUid: z
    .string()
    .max(64)
    .optional()
    .describe('The uid of the deleted private Model that this one continues. Validators know the model by it.'),
  version: z
    .object({
      cid: z.string().max(128).describe('CID of the version.'),
      short: z.string().max(16).describe('The CID, shortened for the VERSION column.'),
      age: count.describe('Number of training updates in it.'),
      certifiedAt: z.string().max(64).meta({ format: 'date-time' }).describe('When it was certified.'),
      certifiedBy: z.string().max(32).optional().describe('Number of validators that voted for it, such as "4 of 4".'),
      bytes: count.describe('Size in bytes.'),
      chunks: count.describe('Number of chunks.'),
    })
    .optional()
    .describe('The newest certified version. For a Model without data: its pretrained model, once that is stored.'),
  pretrained: pretrainedStatus
    .optional()
    .describe('The files of architecture.pretrained. They are pinned once, by validators with most of the stake.'),
  servedVersion: measuredVersion
    .optional()
    .describe(
      'The certified version that answers requests for predictions. Absent while the weights in training answer.',
    ),
  bestVersion: measuredVersion
    .optional()
    .describe(
      'The certified version with the lowest loss on the validation rows. Absent if versions are not compared.',
    ),
  shownVersion: z
    .string()
    .optional()
    .describe('For kubectl get: servedVersion.short, or version.short while no version answers.'),
  servedMetrics: metrics
    .optional()
    .describe(
      'Metrics of the weights that answer: those of servedVersion, or else those of the weights in training. ' +
        'For the seconds until a new version is measured, they are those of the one before it, if that had the same data.',
    ),
  versions: z
    .array(storedVersion)
    .max(MAX_LISTED_VERSIONS)
    .optional()
    .describe('The stored versions, newest first. murmur versions shows them.'),
  heldBack: heldBackVersion
    .optional()
    .describe(
      'The best version since the last change, while serving.gate keeps it from answering. See condition Promoted.',
    ),
  stalePromotion: count
    .optional()
    .describe('serving.gate.promoted, if it has no effect: it was set before its version existed, or that was lost.'),
  serving: z
    .object({
      policy: z.string().max(16).optional().describe('Which weights answer: best, latest or pinned.'),
      pinnedVersion: z
        .object({
          age: count.describe('The number in spec.serving.version.'),
          cid: z.string().max(128).describe('CID of the version.'),
        })
        .optional()
        .describe('What a pinned number means. If that version is lost, no later one with its number takes its place.'),
      validators: z
        .object({
          ready: count.describe('Number of those that have loaded servedVersion and answer with it.'),
          total: count.describe('Number of all, without those that are stopped or leaving.'),
        })
        .optional()
        .describe('The validators and servers that are to answer.'),
      service: z.string().max(63).optional().describe('Name of the Service of the model.'),
      url: z.string().max(512).optional().describe('URL for predictions inside the cluster.'),
    })
    .optional()
    .describe('How the model is served.'),
  code: codeStatus.optional().describe('The run of spec.code.'),
  commonRounds: ShownRounds.optional().describe(
    'With learning.commonRounds: how far the rounds are, and who has counted in them.',
  ),
  lostVersion: z
    .object({
      cid: z.string().max(128).describe('CID of the version.'),
      short: z.string().max(16).describe('The CID, shortened.'),
      age: count.describe('Number of training updates in it.'),
      certifiedAt: z.string().max(64).meta({ format: 'date-time' }).describe('When it was certified.'),
      lostAt: z.string().max(64).meta({ format: 'date-time' }).describe('When the loss was detected.'),
      heldBack: z
        .object({
          servedData: z.string().max(128).optional().describe('Name of the data of the version that answered.'),
        })
        .optional()
        .describe('Present if serving.gate held the newest data back at the time of the loss.'),
    })
    .optional()
    .describe(
      'A certified version that no validator has any more. Absent once a version with as many updates is certified.',
    ),
  faultTolerance: z
    .object({
      byzantine: count.describe(
        'How many validators, whichever they are, may vote twice without two versions being certified for one height.',
      ),
      offline: count.describe(
        'How many validators, whichever they are, may be down while versions are still certified.',
      ),
    })
    .optional()
    .describe(
      'How many faulty validators the network tolerates, by the weights that count in certificates. Absent without validators.',
    ),
  observedData: z
    .object({
      specDigest: z.string().max(64).describe('Digest of spec.data.'),
      contentDigest: z
        .string()
        .max(64)
        .optional()
        .describe('Digest of the files that most validators have read, if these can change.'),
    })
    .optional()
    .describe('The data that accuracy, loss and target were measured on. These start again when the data change.'),
  observedTraining: z
    .object({
      specDigest: z.string().max(64).describe('Digest of the fields that training reads.'),
      generation: z.int().min(0).describe('The first generation that had these values.'),
    })
    .optional()
    .describe('The spec that trainers run. A change of other fields, such as serving, does not restart them.'),
  heldOut: z
    .object({
      testRows: count.describe('Number of test rows. If validators have their own, of the one that has the fewest.'),
      validationRows: count.describe('Number of validation rows, counted in the same way.'),
      group: z
        .string()
        .optional()
        .describe('The column whose groups are held out whole, be it named by the spec or found.'),
      time: z
        .string()
        .optional()
        .describe('The column by which the newest rows are held out, be it named by the spec or found.'),
    })
    .optional()
    .describe('How many rows are held out: the fewest of all validators. See condition HeldOut.'),
  refusals: z
    .array(PeerRefusal)
    .max(MAX_REFUSALS)
    .optional()
    .describe('Who refuses whose weights or versions, the gravest first. With code, it stays after the run.'),
  awaitedVoters: z
    .array(AwaitedVoter)
    .max(MAX_AWAITED_VOTERS)
    .optional()
    .describe('Voters that skip versions after a crash or a long stop, while none can be certified without them.'),
  privacy: privacyStatus.optional().describe('How much of the budget of learning.privacy is spent.'),
  workers: workersStatus.optional().describe('With learning.workers: where workers connect, and what they do.'),
  updates: count
    .optional()
    .describe(
      'Largest number of training updates on any validator. A common round adds learning.localSteps, even if a privacy budget has cut it short.',
    ),
  accuracy: measured
    .optional()
    .describe(
      'Accuracy on the held-out rows, from 0 to 1: the lowest of all validators that have not lost their share for harm.',
    ),
  loss: measured.optional().describe('Loss on the held-out rows: the mean of all validators.'),
  metrics: metrics
    .optional()
    .describe('Metrics of the weights in training on the test rows: the worst of all validators.'),
  classes: ClassSummary.optional().describe('The classes of the present data, for a classification.'),
  alone: metrics
    .optional()
    .describe(
      'With learning.baseline: metrics that validators reach without each other, on the test rows: the median.',
    ),
  divergence: measured
    .optional()
    .describe("How far the validators' weights are apart: the mean distance, relative to the norm of the weights."),
  data: z
    .object({
      notes: z
        .array(z.string().max(200))
        .max(8)
        .describe('What validators assumed where the data left it open, such as which column has the labels.'),
    })
    .optional()
    .describe('How the data were read. Absent if nothing had to be assumed.'),
  defaults: z
    .record(z.string(), z.string().max(32))
    .optional()
    .describe('What the Model has got for the settings that its spec leaves open, by field.'),
  warnings: z
    .array(z.string().max(512))
    .max(8)
    .optional()
    .describe('Settings of the spec that are valid, but probably not intended.'),
  startedAt: z
    .string()
    .max(64)
    .meta({ format: 'date-time' })
    .optional()
    .describe('When training on the current data began.'),
  target: z
    .object({
      metric: z.string().max(16).describe('Name of the metric.'),
      value: z.string().max(32).describe('Value to reach.'),
      reached: z.boolean().describe('Whether the target is reached; the same as condition Converged.'),
      reachedAt: z
        .string()
        .max(64)
        .meta({ format: 'date-time' })
        .optional()
        .describe('When the target was first reached.'),
      secondsTaken: count.optional().describe('Seconds from the start of training until the target was first reached.'),
      secondsLeft: count
        .optional()
        .describe('Estimated seconds until the target is reached. Absent if there is no clear trend.'),
      shortSince: z
        .string()
        .max(64)
        .meta({ format: 'date-time' })
        .optional()
        .describe('Since when a validator has been clearly below the target, after it was reached.'),
      summary: z.string().max(64).optional().describe('Time taken or left, such as "58 s" or "about 3 min left".'),
    })
    .optional()
    .describe('Progress towards learning.target.'),
  shards: z
    .object({
      ready: count.describe('Number of shards that are fully replicated.'),
      total: count.describe('Number of shards.'),
      summary: z.string().max(32).describe('Ready and all shards, such as "2/2".'),
    })
    .optional()
    .describe('Replication of the newest certified version.'),
});

/** A model that the validators of a network train together. */
export const Model = object('Model', WrittenSpec, modelStatus, [plainName('Model', NAME_MAX)]);
export type Model = z.output<typeof Model>;
export type ModelStatus = z.output<typeof modelStatus>;

/**
 * The uid that a Model has in the agreement of its network; undefined for other Models. The annotation counts only until the first status, so a
 * Model never changes its uid. It gives no rights: a charter has such a Model only if the agreement of that very network has its name and uid.
 */
export function agreedUidOf(model: Pick<Model, 'metadata' | 'status'>): string | undefined {
  const status = writtenStatus(model);
  return status === undefined ? model.metadata.annotations?.[ANNOTATIONS.agreedUid]?.slice(0, 64) : status.agreedUid;
}

/** The uid by which validators know a model: in charters, reports, votes and manifests. It is unique only within a network. */
export const modelUid = (model: Pick<Model, 'metadata' | 'status'>): string =>
  agreedUidOf(model) ?? model.status?.keptUid ?? model.metadata.uid ?? '';
