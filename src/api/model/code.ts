/** Training with a team's own code, which runs in a pod beside each validator. See ADR 102. */
import { z } from 'zod';
import { command, imageName } from '../containers.ts';
import { label, uploadCid } from '../metadata.ts';
import { has, integer, type Rule, type Transition, withRules } from '../rules.ts';
import { codeBest, codeBestRules } from './code-best.ts';
import { MAX_EARLIER_RUNS } from './code-rounds.ts';
import { MAX_PREDICTORS, PROGRAM_FIELDS, predictorId } from './code-serving.ts';
import { shownSite } from './code-sites.ts';
import { codeTensors, codeTensorsRules, imageDigest } from './code-tensors.ts';
import { hasSource } from './data.ts';
import { refuse } from './pretrained-rules.ts';

/** How long one task of the code may take, unless `code.timeoutSeconds` says otherwise. */
export const DEFAULT_CODE_TIMEOUT_SECONDS = 1800;

const settings = z.record(z.string(), z.string().max(1024)).meta({ maxProperties: 64 });

const fields = z.object({
  runtime: label('code.runtime')
    .optional()
    .describe(
      'Name of the entry in runtimes of the ValidatorNodes that runs the code. It is required, except with tensors: then no pod starts without it.',
    ),
  upload: z
    .object({
      cid: uploadCid('code.upload.cid must be the CID that murmur train --dry-run prints.').describe(
        'CID of the packed folder.',
      ),
      file: z.string().min(1).max(255).describe('Name of the folder or script that was sent.'),
    })
    .optional()
    .describe('A folder that murmur train has sent. It is the working directory of the code. It requires allowCode.'),
  image: imageName.optional().describe('Replaces the image of the runtime. It requires allowCode.'),
  command: command.optional().describe('Replaces the command of the runtime. It requires allowCode.'),
  config: settings
    .optional()
    .describe('Settings that the code receives. They override the run config of a Flower app.'),
  nodeConfig: z
    .array(
      z.object({
        node: z.string().min(1).max(253).optional().describe('Name of a validator. Default: all.'),
        config: settings.describe('Its settings. Those for a named validator override those for all.'),
      }),
    )
    .max(65)
    .optional()
    .describe(
      'Settings that differ between sites, such as the path of their rows. A Flower app gets them as its node config.',
    ),
  rounds: integer(1, 1_000_000)
    .optional()
    .describe('Training ends after this many rounds. Default: as many as the code asks for.'),
  timeoutSeconds: integer(1, 86_400)
    .optional()
    .describe(`How long one round or evaluation may take. Default: ${DEFAULT_CODE_TIMEOUT_SECONDS}.`),
  loss: z
    .string()
    .min(1)
    .max(64)
    .optional()
    .describe('Which metric of the code is its loss. Default: loss, or the only one with loss in its name.'),
  best: codeBest
    .optional()
    .describe(
      'Which version is the best. Default: that with the lowest loss, or the last one if the code reports no loss.',
    ),
  ignoreStrategy: z
    .boolean()
    .optional()
    .describe('true: run a Flower app although its strategy aggregates in its own way. Weights are averaged instead.'),
  tensors: codeTensors
    .optional()
    .describe(
      'The tensors that the owners of a joint network agree on, as murmur network model writes them. With it, other code or settings continue the run.',
    ),
  imageDigest: imageDigest
    .optional()
    .describe('The code must run in the image with this digest, and without upload or command.'),
});
export const code = withRules(fields, codeTensorsRules);
export type ModelCode = z.output<typeof code>;

/** The settings for all validators, and then those for this one. */
export const nodeConfigOf = (
  { nodeConfig = [] }: Pick<ModelCode, 'nodeConfig'>,
  name: string | undefined,
): Record<string, string> =>
  Object.fromEntries(
    [undefined, name].flatMap((wanted) =>
      nodeConfig.flatMap(({ node, config }) => (node === wanted ? Object.entries(config) : [])),
    ),
  );

/** How many names `status.code.leftOut`, `limited` and `sites` have at most. */
export const MAX_LEFT_OUT = 16;

const predictor = z.object({
  id: predictorId.describe('data.digest of the versions that it has trained.'),
  isRunning: z.boolean().optional().describe('true: it has serving pods.'),
  code: fields.pick(PROGRAM_FIELDS).describe('spec.code as it was then.'),
});
export type Predictor = z.output<typeof predictor>;

export const codeStatus = z.object({
  predictors: z
    .array(predictor)
    .max(MAX_PREDICTORS)
    .optional()
    .describe(
      'The code that has given a function predict, oldest first. Each version is served by the code that has trained it.',
    ),
  rounds: z.int().min(0).optional().describe('Number of rounds of the run.'),
  round: z.int().min(0).optional().describe('Number of finished rounds of the run. Absent until its code has joined.'),
  firstAge: z.int().min(0).optional().describe('The age at which the run began. Other code begins another run.'),
  earlierRuns: z
    .array(
      z.object({
        firstAge: z.int().min(0).describe('The age at which it began.'),
        round: z.int().min(0).describe('Number of rounds that it had finished.'),
        lastAge: z.int().min(0).describe('The number of its last version.'),
      }),
    )
    .max(MAX_EARLIER_RUNS)
    .optional()
    .describe('How far the training was at the last changes of the spec, oldest first.'),
  finished: z
    .string()
    .max(64)
    .optional()
    .describe('Digest of the spec whose run has ended. While it is the present one, no training pods run.'),
  leftOut: z
    .array(z.string().max(253))
    .max(MAX_LEFT_OUT)
    .optional()
    .describe('Validators without working code when the others finished the run.'),
  sites: z
    .array(shownSite)
    .max(MAX_LEFT_OUT)
    .optional()
    .describe(
      'What the code of each validator has told of this run. In a larger fleet, those with warnings come first.',
    ),
});

const WITH_CODE = { cel: 'has(self.code)', words: 'with code' };

/** Refuses the fields that need validators to know the rows or the graph of a model. Those with defaults get a warning instead. */
export const codeRules: readonly Rule[] = [
  ...codeBestRules,
  {
    cel: `!has(self.code) || !has(self.data) || (has(self.data.partition) && self.data.partition == 'own' && !${hasSource('self.data')})`,
    says: 'data.source and any data.partition but own cannot be used with code, which reads its own rows on each validator: remove data.',
    at: '.data',
  },
  {
    cel: `!has(self.code) || !${has('learning.strategy')} || self.learning.strategy == 'gossip'`,
    says: 'learning.strategy must be gossip with code: remove it.',
    at: '.learning.strategy',
  },
  ...refuse(
    [
      ...['task', 'data.schema', 'data.ownFiles', 'data.users', 'learning.baseline', 'learning.classWeights'],
      ...['architecture.preset', 'architecture.layers', 'architecture.keras', 'architecture.pretrained'],
      ...[
        'data.shape',
        'data.labels',
        'data.label',
        'data.text',
        'data.ignore',
        'data.keep',
        'data.categories',
        'data.missing',
      ],
      ...['data.missingValues', 'data.dialect', 'data.classes', 'data.scale', 'data.split.validationRows'],
    ],
    WITH_CODE,
    ', which has its own model and rows: remove it.',
  ),
  ...refuse(['learning.epochs'], WITH_CODE, ': remove it, and set code.rounds.'),
  ...refuse(['learning.compression.partitions'], WITH_CODE, ', whose rounds merge all weights: remove it.'),
  ...refuse(['learning.tokens'], WITH_CODE, ', whose weights are sent once in each round: remove it.'),
  ...refuse(['serving.prefixCache'], WITH_CODE, ', which completes no prompts: remove it.'),
];

export const codeTransition: Transition = {
  cel: 'has(self.code) == has(oldSelf.code)',
  says: 'code cannot be added or removed once the Model exists: create a new Model.',
  at: '.code',
};
