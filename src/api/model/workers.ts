import { z } from 'zod';
import { address, service } from '../exposure.ts';
import { has, integer, type Rule } from '../rules.ts';
import { ROWS_PER_PRICE } from '../worker-pay.ts';
import { IS_TRAINED } from './data.ts';

/** Maximum number of workers of all Models of a network, since the size of a charter is limited. */
export const MAX_WORKERS = 256;

/** So many of the last rollbacks of a Model are recorded. */
export const MAX_ROLLBACKS = 8;

export const workers = z.object({
  // No default: in a joint network, the local fields alone must not admit workers.
  admit: z
    .enum(['Invited', 'Enlisted'])
    .describe(
      'Who may work. Invited: those with a file of murmur worker invite. Enlisted: also anybody with a deposit, so the weights and training rows become public.',
    ),
  max: integer(1, MAX_WORKERS).default(16).describe('Number of workers that compute at the same time. Others wait.'),
  rollback: z
    .object({
      windowSeconds: integer(60, 2_592_000)
        .default(21_600)
        .describe('Training can always go back this far, if the worker was admitted that long ago.'),
    })
    .optional()
    .describe(
      'If a worker is convicted, training goes back to a version from before its admission. Default: its results stay.',
    ),
  service: service.optional().describe('Exposes the Service for workers. Default: only the cluster can reach it.'),
  address: address('learning.workers.address', 'fleet.example.org:30404')
    .optional()
    .describe('Where workers reach that Service. Default: the address of its load balancer.'),
});
export type ModelWorkers = z.output<typeof workers>;

const needs = (cel: string, says: string): Rule => ({
  cel: `!${has('learning.workers')} || ${cel}`,
  says: `learning.workers ${says}`,
  at: '.learning.workers',
});

const excludes = (path: string, why: string): Rule =>
  needs(`!${has(path)}`, `cannot be used with ${path}, ${why}: remove one of them.`);

const enlistedNeed = (cel: string, says: string): Rule =>
  needs(`self.learning.workers.admit != 'Enlisted' || ${cel}`, `cannot be Enlisted with ${says}`);

const QUANTIZED = 'architecture.pretrained.lora.quantizedBase';
/** The smallest task has a quarter of a batch, and must not pay more than one price. */
const MAX_PAID_BATCH = 4 * ROWS_PER_PRICE;

/** Rules of a Model's spec about workers. features.ts has the features that exclude them. */
export const workerRules: readonly Rule[] = [
  needs(IS_TRAINED, 'needs data, since workers only train: set data, or remove it.'),
  needs(
    `!has(self.learning.strategy) || self.learning.strategy == 'gossip'`,
    'cannot be used with this strategy: set learning.strategy to gossip.',
  ),
  needs(
    `!${has('data.partition')} || self.data.partition != 'own'`,
    'cannot be used with data.partition: own, whose rows never leave their validator: remove one of them.',
  ),
  excludes('data.users', 'since workers would see the rows of users'),
  excludes('architecture.pretrained.tokenSecretRef', 'since workers would get a base that is not public'),
  needs(
    `!${has('serving.version')} || self.serving.version != 'latest' || has(self.learning.earlyStopping) || ${has('data.split.validationRows')}`,
    'needs validation rows to check results: set serving.version to best, or set data.split.validationRows.',
  ),
  enlistedNeed(
    `!${has('learning.validatorSelector')}`,
    'learning.validatorSelector, since a quorum must be able to replay a forgery: remove it, or set admit to Invited.',
  ),
  enlistedNeed(
    `!${has(QUANTIZED)} || !self.${QUANTIZED}`,
    'lora.quantizedBase, on which honest results differ too much: remove it, or set admit to Invited.',
  ),
  enlistedNeed(
    `!${has('learning.batchSize')} || self.learning.batchSize <= ${MAX_PAID_BATCH}`,
    `batches that are too large for a deposit: set learning.batchSize to at most ${MAX_PAID_BATCH}.`,
  ),
];

const count = z.int().min(0);

const tokens = z.string().max(100);

const workerStatus = z.object({
  name: z.string().max(63).describe('Name of its invitation, or the start of the key of its deposit.'),
  peerId: z.string().max(64).describe('Its peer id.'),
  state: z
    .enum([
      'pending',
      'away',
      'loading',
      'waiting',
      'probation',
      'working',
      'dropped',
      'expired',
      'outdated',
      'left',
      'slashed',
    ])
    .describe(
      'pending: not in the charter. away: not connected. loading: it gets the model. waiting: it has no place. probation: its ' +
        'results are only checked. outdated: its invitation does not name the host. left: its deposit has had notice. slashed: its deposit is burnt.',
    ),
  reason: z.string().max(128).optional().describe('Why it was dropped, or is not admitted.'),
  until: z
    .string()
    .max(64)
    .meta({ format: 'date-time' })
    .describe('When its invitation expires. The operator renews that of an enlisted worker.'),
  tasks: count.describe('Number of its results that were accepted.'),
  rows: count.describe('Training rows in these.'),
  deposit: z
    .object({
      key: z.string().max(42).describe('Its key in the contract Workers.'),
      owner: z.string().max(42).describe('The wallet that gets the pay.'),
      amount: tokens.describe('What was deposited.'),
      earned: tokens.describe('What it has earned so far.'),
      paid: tokens.describe('What it was paid, in the last finalized block.'),
    })
    .optional()
    .describe('Present if it has enlisted. Amounts are in tokens.'),
});
export type WorkerStatus = z.output<typeof workerStatus>;

const rollbackStatus = z.object({
  number: count.describe('Counts the rollbacks of the Model, from 1.'),
  at: z.string().max(64).meta({ format: 'date-time' }).describe('When it happened.'),
  worker: z.string().max(63).describe('The convicted worker.'),
  from: count.describe('The number of the newest version at that time.'),
  to: count.describe('The number of the version that training went back to. 0 stands for the first weights.'),
  partial: z.boolean().optional().describe('True if a convicted worker was admitted before that version.'),
});
export type RollbackStatus = z.output<typeof rollbackStatus>;

/** A rollback in complete sentences. */
export function rollbackText({ worker, from, to, partial }: RollbackStatus): string {
  const [source, target] = [from > to ? ` from version ${from}` : '', to === 0 ? 'the first weights' : `version ${to}`];
  const rest = partial ? ' No older version is kept, so earlier results of a convicted worker may remain.' : '';
  return `Worker ${worker} was convicted, so training went back${source} to ${target}.${rest}`;
}

export const workersStatus = z.object({
  host: z.string().max(63).optional().describe('The ValidatorNode to which the Service leads.'),
  addresses: z.array(z.string().max(512)).max(8).describe('Multiaddrs of the Service outside the cluster, if known.'),
  nodePort: count.optional().describe('Its port on the nodes.'),
  invited: count.describe('Number of invitations and deposits that have not ended.'),
  connected: count.describe('Number of workers that are connected.'),
  working: count.describe('Number of those that have a place and have passed their probation.'),
  dropped: count.describe('Number of listed workers that were dropped or slashed.'),
  tasks: count.describe('Number of accepted results, also of revoked workers.'),
  rows: count.describe('Training rows in these.'),
  replays: count.describe('Number of tasks that hosts have replayed.'),
  peers: z.array(workerStatus).max(MAX_WORKERS).describe('One entry for each invitation and deposit.'),
  rollbacks: z.array(rollbackStatus).max(MAX_ROLLBACKS).optional().describe('The last rollbacks, oldest first.'),
  pausedUntil: count.optional().describe('After repeated rollbacks, validators train alone up to this version.'),
  pay: z
    .object({
      price: tokens.optional().describe('The price of its offer on the chain. Absent while none is open.'),
      budget: tokens.describe('The budget of a period.'),
      spent: tokens.describe('What the workers of all Models of the network have earned in this period.'),
      owed: tokens.describe('What they have earned and not been paid yet.'),
      pending: tokens
        .optional()
        .describe(
          'The pay of tasks that are not in owed yet: they are being computed or checked, or exceed the budget. Absent while a validator has not answered.',
        ),
    })
    .optional()
    .describe('With admit: Enlisted. Amounts are in tokens.'),
});
export type WorkersStatus = z.output<typeof workersStatus>;
