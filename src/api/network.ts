import { z } from 'zod';
import { ChainSpec, ChainStatus } from './chain.ts';
import { ready, statusBase } from './conditions.ts';
import { address, service } from './exposure.ts';
import { label, localRef, object, objectName, plainName } from './metadata.ts';
import { statusMetrics } from './model/model.ts';
import { immutable, type Transition, text, withRules } from './rules.ts';
import { heartbeat } from './state/heartbeat.ts';

const MAX_OWNERS = 16;
const MAX_SEATS = 3;
/** Length of an agreement file. */
const MAX_AGREEMENTS_LENGTH = 512 * 1024;
/** Number of pending agreements that a status lists. */
export const MAX_PENDING = 16;

const digest = (field: string) =>
  text(/^[0-9a-f]{64}$/, 64, `${field} must be digests of agreements: 64 lower-case hex digits.`);

const seat = withRules(
  z.object({
    node: objectName('seats.node').describe('Name of a ValidatorNode of this network.'),
    address: address('seats.address')
      .optional()
      .describe('Where other owners reach the seat. Default: the address of its load balancer, or none.'),
    service: service
      .extend({
        type: z
          .enum(['NodePort', 'LoadBalancer', 'ClusterIP'])
          .describe('Type of the Service. ClusterIP is for an Ingress or a Gateway, and needs address.'),
      })
      .optional()
      .describe('Service for port 4003 of the seat. Default: none.'),
  }),
  [
    {
      cel: "!has(self.service) || self.service.type != 'ClusterIP' || (has(self.address) && !has(self.service.nodePort))",
      says: 'seats with a Service of type ClusterIP must have the address of their Ingress, and no nodePort.',
    },
  ],
);

/** Rules about changes of a Network's spec. */
export const networkTransitions: readonly Transition[] = [
  immutable('owner', 'Delete the Network, and join again under the other name.'),
];

/** Spec of a Network. */
export const NetworkSpec = withRules(
  z.object({
    owner: label('owner').optional().describe('Our name among the owners. Absent in a network of one owner.'),
    seats: withRules(z.array(seat).min(1).max(MAX_SEATS), [
      {
        cel: 'self.all(a, self.exists_one(b, a.node == b.node))',
        says: 'seats must name each ValidatorNode only once.',
      },
    ])
      .optional()
      .describe('Our validators that vote and connect to other owners. Without owner: those that buyers can reach.'),
    chain: ChainSpec.optional().describe('The chain that holds deposits and jobs. Default: none.'),
    agreements: z
      .string()
      .max(MAX_AGREEMENTS_LENGTH)
      .optional()
      .describe('Content of an agreement file. The operator adds it to its record.'),
    approved: z
      .array(digest('approved'))
      .max(256)
      .optional()
      .describe('Digests of the agreements that the operator signs. A signature cannot be taken back.'),
    collectSignatures: z
      .boolean()
      .optional()
      .describe(
        'Whether our seats connect to those of a first agreement as soon as we have signed it, to exchange the other signatures. ' +
          'Nothing else is exchanged until it has all. It has no effect while the network has Models. Default: false.',
      ),
    blocked: z
      .array(label('blocked'))
      .max(MAX_OWNERS)
      .optional()
      .describe('Owners that our seats do not connect to. They keep their weight.'),
    addresses: z
      .array(
        z.object({
          owner: label('addresses.owner').describe('Name of another owner.'),
          addresses: z
            .array(address('addresses.addresses'))
            .min(1)
            .max(MAX_SEATS)
            .describe('Where its seats are reached. Each address is tried for each seat.'),
        }),
      )
      .max(MAX_OWNERS)
      .optional()
      .describe('Addresses that replace those in the agreement, for our seats only.'),
    proxy: z
      .object({
        secretRef: localRef('proxy.secretRef', 'Secret with the proxy').describe(
          'Secret with any of the keys HTTPS_PROXY, NO_PROXY and ca.crt, the certificates of further authorities.',
        ),
      })
      .optional()
      .describe('How our seats dial other owners. Adding or removing it replaces their pods. Default: directly.'),
  }),
  [
    {
      cel: 'has(self.owner) ? has(self.seats) : has(self.chain)',
      says: 'A Network must have owner and seats, or chain. A network of one owner without a chain needs no Network.',
    },
    {
      cel: 'has(self.owner) || !(has(self.agreements) || has(self.approved) || has(self.blocked) || has(self.addresses))',
      says: 'agreements, approved, blocked and addresses are about other owners: remove them, or set owner.',
    },
    {
      cel: 'has(self.owner) || !has(self.collectSignatures)',
      says: 'collectSignatures is about other owners: remove it, or set owner.',
    },
    {
      cel: 'has(self.owner) || !has(self.proxy)',
      says: 'proxy is about other owners: remove it, or set owner.',
    },
    {
      cel: '!has(self.owner) || !has(self.chain) || !has(self.chain.accepts)',
      says: 'chain.accepts is not allowed with owner: propose the policy in an agreement with murmur network propose --chain.',
      at: '.chain',
    },
    {
      cel: '!has(self.blocked) || !has(self.owner) || !(self.owner in self.blocked)',
      says: 'blocked must not contain our own name: remove it.',
      at: '.blocked',
    },
  ],
  networkTransitions,
);
export type NetworkSpec = z.output<typeof NetworkSpec>;

const count = z.int().min(0);
const name = z.string().max(63);
const names = z.array(name).max(2 * MAX_OWNERS);
const hex = z.string().max(66);
const peerId = z.string().max(128);

const card = z.object({
  owner: name.describe('Our name.'),
  authority: peerId.describe('Peer id of the key that signs agreements and charters.'),
  seats: z
    .array(
      z.object({
        peerId: peerId.describe('Peer id of the seat.'),
        stakeKey: hex.describe('Its public stake key.'),
        addresses: z.array(z.string().max(512)).max(8).describe('Its multiaddrs. Empty if it only dials out.'),
      }),
    )
    .max(MAX_SEATS)
    .describe('Our seats.'),
});

const pending = z.object({
  digest: hex.describe('Digest of the agreement, for spec.approved.'),
  number: count.describe('Its number.'),
  signedBy: names.describe('Owners that have signed it.'),
  missing: names.describe('Owners whose signatures are missing.'),
  conflictsWith: z.array(hex).max(MAX_PENDING).describe('Other agreements that compete with it.'),
  refusal: z.string().max(1024).optional().describe('Why the operator does not sign it, although it is approved.'),
});

const owner = z.object({
  name: name.describe('Name of the owner.'),
  weight: count.describe('Its weight in the agreement.'),
  seats: count.describe('Number of its seats.'),
  exposed: count.optional().describe('Number of its seats that have an address. The others only dial out.'),
  connected: count.describe('Number of its seats that ours are connected to. For us: seats that report.'),
  indirect: z
    .boolean()
    .optional()
    .describe('true: both its seats and ours only dial out, and we hear from it through another owner.'),
  lastContact: z
    .string()
    .max(64)
    .meta({ format: 'date-time' })
    .optional()
    .describe('When our seats last heard from it, also through others. Rounded down to 10 s.'),
  blocked: z.boolean().optional().describe('Whether it is in spec.blocked.'),
  problem: z.string().max(1024).optional().describe('Why it cannot be reached.'),
  models: z
    .array(
      z.object({
        name: name.describe('Name of the model.'),
        metrics: statusMetrics
          .optional()
          .describe('Metrics of its weights in training on its own test rows, as it reports them.'),
        alone: statusMetrics.optional().describe('Metrics that it reaches alone, if it measures them.'),
        bestVersion: z
          .object({
            cid: z.string().max(256).describe('Content hash of the version.'),
            age: z.int().min(0).describe('Number of the version.'),
            metrics: statusMetrics.describe('Metrics on the test rows of one of its validators.'),
            rows: count
              .optional()
              .describe('Number of these rows. It and the intervals come with the final result of common rounds.'),
            low: statusMetrics.optional().describe('Lower ends of the 95 % confidence intervals of the main metrics.'),
            high: statusMetrics.optional().describe('Their upper ends.'),
          })
          .optional()
          .describe('The certified version that it finds best, as it reports it. Absent until that is measured.'),
      }),
    )
    .max(64)
    .describe('Its results for the models of the agreement.'),
});

type OwnerResult = z.output<typeof owner>['models'][number];

/** The figures to show for an owner, and the weights that they are about. */
export const shownResultOf = ({
  metrics,
  bestVersion,
}: OwnerResult): { readonly metrics: OwnerResult['metrics']; readonly weights: string } =>
  bestVersion === undefined
    ? { metrics, weights: 'in training' }
    : { metrics: bestVersion.metrics, weights: `version ${bestVersion.age}` };

const networkStatus = z.object({
  ...statusBase,
  heartbeat,
  ready,
  card: card.optional().describe('What other owners need to propose an agreement with us. It has no secrets.'),
  agreement: z
    .object({
      id: hex.describe('Digest of the first agreement, which identifies the joint network.'),
      number: count.describe('Number of the agreement.'),
      digest: hex.describe('Its digest.'),
    })
    .optional()
    .describe('The agreement in force.'),
  pending: z.array(pending).max(MAX_PENDING).optional().describe('Agreements that lack signatures.'),
  pendingCount: count.optional().describe('Number of agreements that lack signatures.'),
  owners: z.array(owner).max(MAX_OWNERS).optional().describe('The owners of the agreement in force, including us.'),
  formerOwners: z
    .array(owner.pick({ name: true, models: true }))
    .max(MAX_OWNERS)
    .optional()
    .describe('Owners that have left, with their last results for the models that remain. Reports need them.'),
  connected: z.string().max(16).optional().describe('Owners that we are connected to and all owners, such as "2/3".'),
  endpoints: z
    .array(z.string().max(640))
    .max(8 * MAX_SEATS)
    .optional()
    .describe('Multiaddrs at which buyers reach the seats of a network of one owner.'),
  chain: ChainStatus.optional().describe('What the operator has read from the chain.'),
  debts: z
    .object({
      awaits: z
        .array(z.string().max(512))
        .max(8)
        .describe('What a deletion or a change of the deployment would wait for.'),
      chain: z.string().max(65_536).describe('spec.chain as JSON. The operator goes on using it during that wait.'),
      trainedIn: z
        .int()
        .min(0)
        .optional()
        .describe('The last period with work for a job, until its statement has arrived.'),
    })
    .optional()
    .describe('Present while leaving the deployment would lose pay or bonds.'),
});

/** Our part in a network of several owners, and the chain of a network. It has the name of the network. */
export const Network = object('Network', NetworkSpec, networkStatus, [plainName('Network', 63)]);
export type Network = z.output<typeof Network>;
export type SeatSpec = z.output<typeof seat>;

/** The spec of a Network of several owners. */
export type JointSpec = NetworkSpec & { owner: string; seats: SeatSpec[] };
export type JointNetwork = Network & { spec: JointSpec };
export const isJointNetwork = <T extends Network>(network: T): network is T & JointNetwork =>
  network.spec.owner !== undefined;
export type NetworkStatus = z.output<typeof networkStatus>;
