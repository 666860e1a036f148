import { z } from 'zod';
import { findCondition, REASONS, ready, statusBase } from './conditions.ts';
import { annotations, labels, object, plainName } from './metadata.ts';
import { FLEET_NAME_MAX } from './names.ts';
import { immutable, integer, type Transition, withRules } from './rules.ts';
import { heartbeat } from './state/heartbeat.ts';
import { storageGrows, TemplateSpec } from './validator-node.ts';

const PERCENT = /^([1-9][0-9]?|100)%$/;

const maxUnavailable = withRules(z.union([z.int(), z.string().max(4)]).meta({ 'x-kubernetes-int-or-string': true }), [
  {
    cel: `type(self) == string ? self.matches(r'${PERCENT.source}') : int(self) >= 1 && int(self) <= 1000`,
    says: 'updateStrategy.maxUnavailable must be a number from 1 to 1000 or a percentage from "1%" to "100%".',
  },
]);

const canary = z.object({
  count: integer(1, 100).default(1).describe('Number of validators to update first.'),
  minutes: integer(1, 10_080)
    .default(10)
    .describe('Minutes that they must run without a regression before the others are updated.'),
});

const updateStrategy = z.object({
  maxUnavailable: maxUnavailable
    .default(1)
    .describe('How many validators may be unavailable during an update: a number, or a percentage such as "25%".'),
  canary: canary.optional().describe('Update a few validators first. Default: update all, one after another.'),
  onRegression: z
    .enum(['Pause', 'Rollback'])
    .default('Pause')
    .describe(
      'What happens when an update causes a regression. Pause: no more validators are updated. Rollback: all return to the previous revision.',
    ),
  paused: z
    .boolean()
    .optional()
    .describe('Update no validators while this is true. Commands `murmur upgrade pause` and `resume` change it.'),
  followRecommendedRelease: z
    .boolean()
    .optional()
    .describe(
      "Upgrade to the image that the governance of the network's chain recommends. This trusts a majority of the deposits with your keys.",
    ),
});

/** Rules about changes of a fleet's spec. Fields that are immutable in a ValidatorNode are immutable in the template too. */
export const fleetTransitions: readonly Transition[] = [
  immutable('template.spec.network', 'Create a new ValidatorFleet in the other network.'),
  immutable('template.spec.role', 'Create a new ValidatorFleet with the other role.'),
  immutable('template.spec.storage.storageClassName', 'Create a new ValidatorFleet to move to another storage class.'),
  immutable('ordinals.start', 'Create a new ValidatorFleet with the other numbering.'),
];

/** Transition rules that also depend on the status. */
export const fleetObjectTransitions: readonly Transition[] = [storageGrows('template.spec.')];

/** Spec of a fleet. */
export const ValidatorFleetSpec = withRules(
  z.object({
    replicas: integer(0, 1000)
      .default(1)
      .describe(
        'Desired number of validators. Scaling down deletes validators. 0 only stops them, and keeps their volumes and keys.',
      ),
    suspend: z
      .boolean()
      .optional()
      .describe('While this is true, the fleet has no pods. It keeps its volumes, keys and signing history.'),
    sleep: z
      .object({
        afterSeconds: integer(5, 604_800).default(600).describe('How long the pods stay after they were last needed.'),
      })
      .optional()
      .describe('Gives up the pods while no Model needs them. {} has the defaults. Default: the fleet never sleeps.'),
    template: z
      .object({
        metadata: z
          .object({
            labels: labels
              .default({})
              .describe('Labels of each ValidatorNode. Labels of pods go into template.spec.podTemplate.'),
            annotations: annotations.default({}).describe('Annotations of each ValidatorNode.'),
          })
          .prefault({})
          .describe('Labels and annotations of each ValidatorNode.'),
        spec: TemplateSpec.prefault({}).describe('Spec of each ValidatorNode.'),
      })
      .prefault({})
      .describe('Template of the ValidatorNodes.'),
    updateStrategy: updateStrategy.prefault({}).describe('How validators are updated when the template changes.'),
    ordinals: z
      .object({ start: integer(0, 8999).default(0).describe('Number of the first validator.') })
      .prefault({})
      .describe('How validators are numbered in their names.'),
  }),
  [
    {
      cel: '!has(self.updateStrategy.followRecommendedRelease) || !self.updateStrategy.followRecommendedRelease || !has(self.template.spec.image)',
      says: 'updateStrategy.followRecommendedRelease chooses the image: remove it, or template.spec.image.',
      at: '.updateStrategy.followRecommendedRelease',
    },
  ],
  fleetTransitions,
);
export type ValidatorFleetSpec = z.output<typeof ValidatorFleetSpec>;

/** The fields of a template from which pods are made. A change of the others replaces no pod, so it is no upgrade. */
export const POD_FIELDS = [
  'image',
  'imagePullPolicy',
  'imagePullSecrets',
  'resources',
  'data',
  'podTemplate',
  'vllm',
  'queue',
] as const satisfies readonly (keyof ValidatorFleetSpec['template']['spec'])[];

const count = z.int().min(0);
const time = z.string().max(64).meta({ format: 'date-time' });
/** A measured number as text, such as "0.957". */
const measured = z.string().max(32);

const revision = z.object({
  number: count.describe('Number of the revision. The newest has the highest.'),
  hash: z.string().max(64).describe('Hash of the image and the other fields that pods are made from.'),
  image: z.string().max(512).describe('Image of the validators.'),
  since: time.describe('When the spec began to ask for it.'),
  pod: z.string().max(1_048_576).describe('The fields of the template that pods are made from, as JSON.'),
});

/** Kinds of regression that an update can cause. */
export const REGRESSIONS = ['PodsCrash', 'PodsNotReady', 'AccuracyFell', 'ModelsDiverge', 'NotCertified'] as const;

const upgrade = z.object({
  phase: z
    .enum(['Canary', 'Rolling', 'Watching', 'Done', 'Paused', 'RolledBack'])
    .describe(
      'Canary: only a few validators are updated yet. Rolling: the others are being updated. Watching: all are updated, and still compared with before. Done. Paused or RolledBack: after a regression.',
    ),
  since: time.describe('When this phase began.'),
  from: count.optional().describe('Revision that validators ran before. Absent if there is none to return to.'),
  to: count.describe('Revision that the spec asks for.'),
  healthySince: time.optional().describe('Since when all updated validators have been ready, in phase Canary.'),
  before: z
    .array(
      z.object({
        model: z.string().max(253),
        generation: count.describe('Generation of the Model. After a change of its spec, the numbers do not count.'),
        accuracy: measured.optional(),
        r2: measured.optional().describe('R² of a regression model, which has no accuracy.'),
        divergence: measured.optional(),
        uncertified: count.optional().describe('Training updates since the newest certified version.'),
      }),
    )
    .max(64)
    .describe('Metrics of the models of the network before the update.'),
  regression: z
    .object({
      reason: z.enum(REGRESSIONS),
      message: z.string().max(1024),
      since: time,
    })
    .optional()
    .describe('The regression that was detected. The update is paused or rolled back if it persists.'),
});

const sleep = z.object({
  phase: z
    .enum(['Needed', 'Idle', 'Asleep'])
    .describe(
      'Needed: something keeps the fleet awake. Idle: it sleeps after sleep.afterSeconds. Asleep: it wants no pods.',
    ),
  since: time.describe('When this phase began.'),
  message: z.string().max(1024).optional().describe('What keeps the fleet awake.'),
  digest: z.string().max(64).describe('Digest of the specs of the fleet and its Models. A change wakes the fleet.'),
});
export type SleepStatus = z.output<typeof sleep>;

const fleetStatus = z.object({
  ...statusBase,
  heartbeat,
  ready,
  replicas: count
    .optional()
    .describe(
      'Number of ValidatorNodes, without those that are stopped because the fleet is at zero, suspended or asleep.',
    ),
  readyReplicas: count.optional().describe('Number of ValidatorNodes that are Ready.'),
  updatedReplicas: count.optional().describe('Number of validators that run the current template.'),
  selector: z.string().max(1024).optional().describe('Label selector of the pods, for kubectl scale and autoscalers.'),
  volumeSize: z.string().max(32).optional().describe('Size of the largest volume of its validators.'),
  currentVersion: z.string().max(128).optional().describe('Hash of the template that all validators last ran.'),
  targetVersion: z.string().max(128).optional().describe('Hash of the current template.'),
  defaultImage: z.string().max(512).optional().describe('Image of validators whose template names none.'),
  revisions: z
    .array(revision)
    .max(10)
    .optional()
    .describe('Revision history of the template, oldest first. `murmur upgrade undo` returns to an earlier one.'),
  sleep: sleep.optional().describe('With spec.sleep: whether the fleet sleeps, and if not, why.'),
  upgrade: upgrade.optional().describe('The last update of the validators.'),
});

/** A set of validators made from one template. */
export const ValidatorFleet = object(
  'ValidatorFleet',
  ValidatorFleetSpec,
  fleetStatus,
  [plainName('ValidatorFleet', FLEET_NAME_MAX)],
  fleetObjectTransitions,
);
export type ValidatorFleet = z.output<typeof ValidatorFleet>;
export type ValidatorFleetStatus = z.output<typeof fleetStatus>;

/** How many pods a fleet should have now, as far as its status tells: none while it is suspended or asleep. */
export function wantedReplicasOf(fleet: Pick<ValidatorFleet, 'spec' | 'status'>): number {
  const reason = findCondition(fleet, 'Converged')?.reason;
  return reason === REASONS.Suspended || reason === REASONS.Asleep ? 0 : fleet.spec.replicas;
}

/**
 * How many validators may be unavailable at once. A percentage of `replicas` is rounded down, but is at least 1, so that an
 * update can always proceed.
 */
export function maxUnavailableOf(spec: Pick<ValidatorFleetSpec, 'replicas' | 'updateStrategy'>): number {
  const { maxUnavailable: value } = spec.updateStrategy;
  const wanted = typeof value === 'number' ? value : Math.floor((Number.parseInt(value, 10) * spec.replicas) / 100);
  return Math.max(1, wanted);
}
