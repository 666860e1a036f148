import { z } from 'zod';
import { address, service } from '../exposure.ts';
import { fieldAt, has, integer, type Rule } from '../rules.ts';

/** Maximum number of workers of all Models of a network, since the size of a charter is limited. */
export const MAX_WORKERS = 256;

export const workers = z.object({
  // No default: in a joint network, the local fields alone must not admit workers.
  admit: z
    .enum(['Invited', 'Enlisted'])
    .describe(
      'Who may work. Invited: those with a file of murmur worker invite. Enlisted: also anybody with a deposit, so the weights and training rows become public.',
    ),
  max: integer(1, MAX_WORKERS).default(16).describe('Number of workers that compute at the same time. Others wait.'),
  service: service.optional().describe('Exposes the Service for workers. Default: only the cluster can reach it.'),
  address: address('learning.workers.address', 'fleet.example.org:30404')
    .optional()
    .describe('Where workers reach that Service. Default: the address of its load balancer.'),
});
export type ModelWorkers = z.output<typeof workers>;

const needs = (cel: string, holds: (spec: object) => boolean, says: string): Rule<object> => ({
  cel: `!${has('learning.workers')} || ${cel}`,
  says: `learning.workers ${says}`,
  at: '.learning.workers',
  holds: (spec) => fieldAt(spec, 'learning.workers') === undefined || holds(spec),
});

const isSet = (spec: object, path: string): boolean => fieldAt(spec, path) !== undefined;

const excludes = (path: string, why: string): Rule<object> =>
  needs(`!${has(path)}`, (spec) => !isSet(spec, path), `cannot be used with ${path}, ${why}: remove one of them.`);

/** Rules of a Model's spec about workers. features.ts has the features that exclude them. */
export const workerRules: readonly Rule<object>[] = [
  needs(has('data'), (spec) => isSet(spec, 'data'), 'needs data, since workers only train: set data, or remove it.'),
  needs(
    `!has(self.learning.strategy) || self.learning.strategy == 'gossip'`,
    (spec) => fieldAt(spec, 'learning.strategy') === 'gossip',
    'cannot be used with this strategy: set learning.strategy to gossip.',
  ),
  needs(
    `!${has('data.partition')} || self.data.partition != 'own'`,
    (spec) => fieldAt(spec, 'data.partition') !== 'own',
    'cannot be used with data.partition: own, whose rows never leave their validator: remove one of them.',
  ),
  excludes('data.users', 'since workers would see the rows of users'),
  excludes('architecture.pretrained.tokenSecretRef', 'since workers would get a base that is not public'),
  needs(
    `!${has('serving.version')} || self.serving.version != 'latest' || has(self.learning.earlyStopping) || ${has('data.split.validationRows')}`,
    (spec) =>
      fieldAt(spec, 'serving.version') !== 'latest' ||
      isSet(spec, 'learning.earlyStopping') ||
      isSet(spec, 'data.split.validationRows'),
    'needs validation rows to check results: set serving.version to best, or set data.split.validationRows.',
  ),
];

const count = z.int().min(0);

const workerStatus = z.object({
  name: z.string().max(63).describe('Name of its invitation.'),
  peerId: z.string().max(64).describe('Its peer id.'),
  state: z
    .enum(['pending', 'away', 'loading', 'waiting', 'probation', 'working', 'dropped', 'expired', 'outdated'])
    .describe(
      'pending: not in the charter. away: not connected. loading: it gets the model. waiting: it has no place. probation: its ' +
        'results are only checked. outdated: its invitation does not name the host.',
    ),
  reason: z.string().max(128).optional().describe('Why it was dropped.'),
  until: z.string().max(64).meta({ format: 'date-time' }).describe('When its invitation expires.'),
  tasks: count.describe('Number of its results that were accepted.'),
  rows: count.describe('Training rows in these.'),
});
export type WorkerStatus = z.output<typeof workerStatus>;

export const workersStatus = z.object({
  host: z.string().max(63).optional().describe('The ValidatorNode to which the Service leads.'),
  addresses: z.array(z.string().max(512)).max(8).describe('Multiaddrs of the Service outside the cluster, if known.'),
  nodePort: count.optional().describe('Its port on the nodes.'),
  invited: count.describe('Number of invitations that are neither expired nor dropped.'),
  connected: count.describe('Number of workers that are connected.'),
  working: count.describe('Number of those that have a place and have passed their probation.'),
  dropped: count.describe('Number of invitations whose workers were dropped.'),
  tasks: count.describe('Number of accepted results, also of revoked workers.'),
  rows: count.describe('Training rows in these.'),
  replays: count.describe('Number of tasks that hosts have replayed.'),
  peers: z.array(workerStatus).max(MAX_WORKERS).describe('One entry for each invitation.'),
});
export type WorkersStatus = z.output<typeof workersStatus>;
