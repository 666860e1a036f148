import { z } from 'zod';
import { stakeOnChain } from './chain.ts';
import { ready, statusBase } from './conditions.ts';
import { command, imageName } from './containers.ts';
import { GrantList } from './grants.ts';
import { annotations, filePath, label, labels, localRef, object, objectName, plainName } from './metadata.ts';
import { WorkStatus } from './model/audit.ts';
import { OwnReading } from './model/data.ts';
import { MAX_GIVEN_UP } from './model/history.ts';
import { DEFAULT_NETWORK, KEY_SECRET_NAMES, NAME_MAX } from './names.ts';
import { amounts, amountsInList, size } from './quantity.ts';
import {
  atMostOne,
  exactlyOne,
  has,
  immutable,
  integer,
  type Rule,
  type Transition,
  text,
  withRules,
} from './rules.ts';
import { heartbeat } from './state/heartbeat.ts';

const resourceClaim = withRules(
  z.object({
    name: label('resourceClaims.name').describe('Name of the claim within the pod.'),
    resourceClaimName: objectName('resourceClaimName').optional().describe('Name of an existing ResourceClaim.'),
    resourceClaimTemplateName: objectName('resourceClaimTemplateName')
      .optional()
      .describe('Name of a ResourceClaimTemplate. Each pod gets a ResourceClaim made from it.'),
  }),
  [
    exactlyOne(
      ['resourceClaimName', 'resourceClaimTemplateName'],
      'a resource claim must set exactly one of resourceClaimName and resourceClaimTemplateName.',
    ),
  ],
);

const gpu = withRules(
  z.object({
    count: integer(1, 16).default(1).describe('Number of GPUs.'),
    resourceName: text(
      /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$/,
      253,
      'gpu.resourceName must be an extended resource such as "nvidia.com/gpu".',
    )
      .optional()
      .describe('Extended resource to request. Default: nvidia.com/gpu, unless resourceClaims is set.'),
    resourceClaims: withRules(z.array(resourceClaim).min(1).max(8), [
      {
        cel: 'self.all(one, self.exists_one(other, other.name == one.name))',
        says: 'gpu.resourceClaims must not name a claim twice: give each a name of its own.',
      },
    ])
      .optional()
      .describe('Request GPUs by dynamic resource allocation, instead of resourceName.'),
  }),
  [atMostOne(['resourceName', 'resourceClaims'], 'gpu takes resourceName or resourceClaims, not both: remove one.')],
);

const DEFAULT_REQUESTS = { cpu: '50m', memory: '256Mi' } as const;

const resources = withRules(
  z.object({
    requests: amounts.default({ ...DEFAULT_REQUESTS }).describe('Resource requests of the validator container.'),
    limits: amounts.default({ memory: '768Mi' }).describe('Resource limits of the validator container.'),
    gpu: gpu.optional().describe('GPUs to train on. Default: none.'),
  }),
  [
    {
      cel:
        // A default request may be more than the limit that a user sets: the pod then requests the limit.
        // Only these three: a loop over every possible name would exceed the cost limit of CEL.
        "!has(self.requests) || !has(self.limits) || ['cpu', 'memory', 'ephemeral-storage'].all(name, " +
        '!(name in self.requests) || !(name in self.limits) || ' +
        `(name + string(self.requests[name])) in ${JSON.stringify(Object.entries(DEFAULT_REQUESTS).map((one) => one.join(''))).replaceAll('"', "'")} || ` +
        'quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)',
      says: 'resources.requests must not be more than resources.limits: raise the limit, or request less.',
      at: '.requests',
    },
  ],
);

/** The release whose flags and routes validators use. */
export const VLLM_IMAGE = 'vllm/vllm-openai:v0.36.0';

const vllm = withRules(
  z.object({
    image: imageName.optional().describe(`Image with the commands vllm and python3. Default: ${VLLM_IMAGE}.`),
    args: z
      .array(z.string().min(1).max(1024))
      .max(64)
      .optional()
      .describe('More arguments of vllm serve, such as --gpu-memory-utilization=0.8.'),
    resources: z
      .object({
        requests: amounts.default({ cpu: '1', memory: '6Gi' }).describe('Resource requests of the sidecar.'),
        limits: amounts.default({ memory: '16Gi' }).describe('Resource limits of the sidecar. They cap its requests.'),
        gpu: gpu.optional().describe('GPUs to serve on. With a count above 1, the model is divided among them.'),
      })
      .prefault({})
      .describe('CPU, memory and GPUs of the sidecar.'),
  }),
  [
    {
      cel: `has(self.image) || (${has('resources.gpu')})`,
      says: 'vllm must have a GPU: set vllm.resources.gpu, or set vllm.image to a build for CPUs.',
    },
  ],
);

/**
 * A volume can be enlarged, never shrunk. But if it could not be enlarged, the spec may return to the size that it has.
 * @param below path to the validator's spec: that of a template, or the object's own
 */
export const storageGrows = (below: '' | 'template.spec.' = ''): Transition => {
  const path = `${below}storage.size`;
  return {
    cel:
      `quantity(self.spec.${path}).compareTo(quantity(oldSelf.spec.${path})) >= 0 || (has(oldSelf.status) && ` +
      `has(oldSelf.status.volumeSize) && quantity(self.spec.${path}).compareTo(quantity(oldSelf.status.volumeSize)) >= 0)`,
    says: `${path} can grow but not shrink: keep the present size or ask for more.`,
    at: `.${path}`,
  };
};

/** The operator never replaces a key that was in use. So it cannot take over from a user's Secret, nor the reverse. */
const keySecretRefStays: Transition = {
  cel: 'has(self.stake.keySecretRef) == has(oldSelf.stake.keySecretRef)',
  says:
    'stake.keySecretRef can name another Secret, but cannot be added or removed once the ValidatorNode exists. ' +
    'Create a new ValidatorNode to use the other key.',
  at: '.stake',
};

const storage = z.object({
  size: size
    .default('1Gi')
    .describe('Size of the volume, which holds model chunks, checkpoints and the slashing protection history.'),
  storageClassName: text(
    /^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$/,
    253,
    'storage.storageClassName must be the name of a storage class, or "" for a volume that an administrator created.',
  )
    .optional()
    .describe(
      'Storage class of the volume. Default: the cluster\'s default. "" stands for a PersistentVolume without a class.',
    ),
  retain: z
    .enum(['Retain', 'Delete'])
    .default('Delete')
    .describe(
      'What happens to the volume and the keys when the ValidatorNode is deleted. Delete: they go as soon as they have no last copy. Retain: they stay.',
    ),
});

const ownData = withRules(
  z.object({
    claimName: objectName('data.claimName').optional().describe('PersistentVolumeClaim that holds the data.'),
    configMap: objectName('data.configMap').optional().describe('ConfigMap that holds the data.'),
    file: filePath('data.file', 'data.csv')
      .default('data.csv')
      .describe('Path of the file in the volume, or key of the ConfigMap.'),
    ...OwnReading.shape,
  }),
  [exactlyOne(['claimName', 'configMap'], 'data must set exactly one of claimName and configMap.')],
);

const podTemplate = z.looseObject({
  metadata: z
    .object({
      labels: labels.optional().describe('Labels of the pod.'),
      annotations: annotations.optional().describe('Annotations of the pod.'),
    })
    .optional()
    .describe('Labels and annotations to add to the pod.'),
  spec: z
    .looseObject({})
    .optional()
    .describe('Partial pod spec that is merged into the generated one, as kubectl patch does it.'),
});

const runtime = z.object({
  name: label('runtimes.name').describe('Name by which code.runtime of a Model chooses it.'),
  image: imageName.describe('Image of the training pod, with Python and the packages that the code needs.'),
  command: command.optional().describe('Command that trains. Default: that of the image.'),
  allowCode: z
    .boolean()
    .optional()
    .describe(
      'true: a Model may bring its own upload, image and command. Its author can then read the volumes and Secrets of podTemplate. Default: false.',
    ),
  resources: z
    .object({
      requests: amountsInList.optional().describe('Resource requests of the code.'),
      limits: amountsInList.optional().describe('Resource limits of the code.'),
      gpu: gpu.optional().describe('GPUs to train on. They are held only while the Model trains. Default: none.'),
    })
    .optional()
    .describe('CPU, memory and GPUs of the training pod.'),
  queue: label('runtimes.queue')
    .optional()
    .describe('LocalQueue of Kueue that admits the training pods of a Model, all at once. Default: none.'),
  podTemplate: podTemplate.optional().describe('Changes to the training pod: scheduling, labels, env, volumes.'),
  serving: z
    .object({
      resources: z
        .object({
          requests: amountsInList.optional().describe('Resource requests of the code.'),
          limits: amountsInList.optional().describe('Resource limits of the code.'),
          gpu: gpu
            .optional()
            .describe('GPUs to answer on. They are held as long as the Model is served. Default: none.'),
        })
        .optional()
        .describe('CPU, memory and GPUs of a serving pod. Default: those of the training pod, without its GPUs.'),
      podTemplate: podTemplate
        .optional()
        .describe('Changes to a serving pod. Default: those to the training pod, without its GPUs.'),
    })
    .optional()
    .describe('How the pods differ that compute the answers of code with a function predict.'),
});
export type Runtime = z.output<typeof runtime>;

/** Rules about changes of a ValidatorNode's spec. */
export const nodeTransitions: readonly Transition[] = [
  immutable('network', 'Create a new ValidatorNode in the other network.'),
  immutable('role', 'Create a new ValidatorNode with the other role.'),
  immutable('identity', 'Create a new ValidatorNode to use another identity key.'),
  immutable('storage.storageClassName', 'Create a new ValidatorNode to move to another storage class.'),
  keySecretRefStays,
];
/** Transition rules that also depend on the status. */
export const nodeObjectTransitions: readonly Transition[] = [storageGrows()];

const nodeFields = z.object({
  network: label('network')
    .default(DEFAULT_NETWORK)
    .describe('Network to join. Validators in the same namespace and network learn together.'),
  role: z
    .enum(['validator', 'server'])
    // No default, as for backend.
    .optional()
    .describe(
      'validator (default): trains, votes, holds shards and serves. server: only serves certified versions, and has no stake key.',
    ),
  image: imageName.optional().describe("Container image. Default: the operator's own image."),
  imagePullPolicy: z
    .enum(['Always', 'IfNotPresent', 'Never'])
    .default('IfNotPresent')
    .describe('When the kubelet pulls the image.'),
  imagePullSecrets: z
    .array(localRef('imagePullSecrets', 'Secret with registry credentials'))
    .max(16)
    .default([])
    .describe('Secrets with credentials for the image registry.'),
  resources: resources.prefault({}).describe('CPU, memory and GPUs of the validator.'),
  backend: z
    .enum(['auto', 'gpu', 'cpu'])
    // No default: it would change the hash of every fleet's template, and so begin an update of all fleets.
    .optional()
    .describe(
      'Where to compute. auto (default): on a GPU if the pod has one. gpu: the same, and condition BackendReady is False without one. cpu: never on a GPU.',
    ),
  vllm: vllm.optional().describe('Generates text with vLLM in a sidecar. Default: with the built-in engine.'),
  storage: storage.prefault({}).describe('Persistent volume of the validator.'),
  identity: z
    .object({
      secretRef: localRef('identity.secretRef', 'Secret with the identity key')
        .optional()
        .describe('Existing Secret with the identity key, under identity.key. Default: the operator creates one.'),
    })
    .prefault({})
    .describe('Identity key, which determines the peer id of the validator.'),
  stake: z
    .object({
      amount: integer(1, 1_000_000_000).default(1).describe('Stake: the weight of its votes.'),
      keySecretRef: localRef('stake.keySecretRef', 'Secret with the stake key')
        .optional()
        .describe('Existing Secret with the stake key, under stake.key. Default: the operator creates one.'),
    })
    .prefault({})
    .describe('Key that signs the votes of this validator, and their weight.'),
  data: ownData
    .optional()
    .describe('Local training data, for models with data.partition: own. They never leave this validator.'),
  grants: GrantList.optional().describe(
    'Buckets, repositories of hubs and web servers that the Models of its network may use, with their credentials. Agreements and jobs cannot use them.',
  ),
  cordon: z
    .boolean()
    .default(false)
    .describe(
      'Drain this validator: assign it no new chunks, and copy those it holds to others. Condition Drained becomes True when it is done.',
    ),
  paused: z
    .boolean()
    .default(false)
    .describe('Suspend the operator for this validator: it changes nothing while this is true.'),
  queue: label('queue')
    .optional()
    .describe(
      'LocalQueue of Kueue that admits the pod. The validators of a fleet are admitted together, and servers one by one. Default: none.',
    ),
  podTemplate: podTemplate.optional().describe('Changes to the generated pod: scheduling, labels, env, volumes.'),
  runtimes: z
    .array(runtime)
    .max(8)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
    .optional()
    .describe('Environments in which Models with code may train, each in a pod of its own beside this validator.'),
});

const serverRule: Rule = {
  cel:
    "!has(self.role) || self.role != 'server' || !(has(self.data) || " +
    `${has('stake.keySecretRef')} || (${has('stake.amount')} && self.stake.amount != 1))`,
  says: 'role server cannot be used with stake or data, since a server neither votes nor trains: remove them.',
  at: '.role',
};

/** Spec of a ValidatorNode, also the template of a fleet. */
export const ValidatorNodeSpec = withRules(nodeFields, [serverRule], nodeTransitions);
/** Spec within a fleet's template. It cannot name keys, since each validator needs its own. */
export const TemplateSpec = withRules(nodeFields, [
  serverRule,
  {
    // The API server checks a default before it fills in the defaults of its fields, so every field may be absent.
    cel: '!(has(self.identity) && has(self.identity.secretRef)) && !(has(self.stake) && has(self.stake.keySecretRef))',
    says:
      'template.spec must not name identity.secretRef or stake.keySecretRef: every validator needs keys of its own. ' +
      'Remove them, or create ValidatorNodes one by one.',
  },
]);
export type ValidatorNodeSpec = z.output<typeof ValidatorNodeSpec>;

/** Whether a ValidatorNode, or those of a template, only serve. */
export const isServer = ({ spec }: { readonly spec: Pick<ValidatorNodeSpec, 'role'> }): boolean =>
  spec.role === 'server';

const count = z.int().min(0);
/** A measured number as text, such as "0.957": statuses hold no floats. */
const measured = z.string().max(32);

const nodeStatus = z.object({
  ...statusBase,
  heartbeat,
  ready,
  peerId: z.string().max(128).optional().describe('Peer id on the network.'),
  podName: z.string().max(253).optional().describe('Name of the pod.'),
  podUid: z
    .string()
    .max(64)
    .optional()
    .describe('UID of the pod. It stays until it is certain that the pod has stopped.'),
  nodeName: z
    .string()
    .max(253)
    .optional()
    .describe('Node that the pod runs on. For a stopped validator, the node that it last ran on.'),
  rest: z
    .object({
      ranUntil: z
        .string()
        .max(64)
        .meta({ format: 'date-time' })
        .optional()
        .describe('When it was stopped. Absent if it has never run.'),
      wokenAt: z
        .string()
        .max(64)
        .meta({ format: 'date-time' })
        .optional()
        .describe('Since when it may have a pod again.'),
    })
    .optional()
    .describe(
      'Present while it has no pod on purpose, and afterwards until it reports. Others wait for its volume meanwhile.',
    ),
  version: z.string().max(128).optional().describe('Release of the validator: the tag of its image.'),
  backend: z
    .string()
    .max(64)
    .optional()
    .describe(
      'Backend that it computes with. On a GPU: webgpu or tensorflow-gpu. On the CPU: onnxruntime, tensorflow, wasm, cpu, webgpu-software or webgpu-lost. With several Models, that of the first.',
    ),
  volumeSize: z
    .string()
    .max(32)
    .optional()
    .describe('Last requested size of its volume; 0 while the cluster refuses to create it.'),
  volumeUsed: z
    .string()
    .max(32)
    .optional()
    .describe('Space that all files of the validator take on it, such as 1041Mi.'),
  givenUpVersions: z
    .array(
      z.object({
        model: z.string().max(253).describe('Name of the Model.'),
        age: count.describe('Number of the version.'),
      }),
    )
    .max(MAX_GIVEN_UP)
    .optional()
    .describe(
      'Earlier versions that it does not hold, since its volume has no room for them. Absent if there are none.',
    ),
  peers: count.optional().describe('Number of validators that it is connected to, including seats of other owners.'),
  foreignPeers: count.optional().describe('How many of these are seats of other owners. Absent if none is.'),
  updates: count.optional().describe('Age of its model: the number of training updates in it.'),
  chunks: z
    .object({
      held: count.describe('Number of assigned chunks that it holds.'),
      assigned: count.describe('Number of chunks assigned to it.'),
      bytes: count.describe('Size of the chunks that it holds, in bytes.'),
      summary: z.string().max(32).describe('Held and assigned chunks, such as "6/6".'),
    })
    .optional()
    .describe('Model chunks on its volume.'),
  models: z
    .array(
      z.object({
        name: z.string().max(253),
        age: count.describe('Number of training updates in its model.'),
        loss: measured.optional().describe('Loss on the held-out rows.'),
        accuracy: measured.optional().describe('Accuracy on the held-out rows, from 0 to 1.'),
        loading: z
          .string()
          .max(128)
          .optional()
          .describe(
            'Progress with the data before training starts: loading, reading, embedding or preparing, such as "embedding train.csv, 40 %".',
          ),
      }),
    )
    .max(64)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
    .optional()
    .describe('Progress of each model that it trains.'),
  work: z
    .array(WorkStatus)
    .max(64)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['model'] })
    .optional()
    .describe('Its work of the last day on each Model with learning.audit, as other validators have seen it.'),
  reputation: z
    .object({
      score: measured.describe('Overall score.'),
      storage: measured.optional().describe('Whether it proves that it holds its chunks.'),
      learning: measured.optional().describe('Whether its models improve those of others.'),
      interactions: measured.optional().describe('Whether it answers requests.'),
    })
    .optional()
    .describe('How other validators rate it, from 0 to 1.'),
  stake: z
    .object({
      publicKey: z.string().max(132).optional().describe('Public stake key, in hex.'),
      reserved: z.boolean().describe('Whether the StakeKeyReservation of the key names this validator.'),
      factor: measured
        .optional()
        .describe('How much its reputation lets its stake count, from 0.25 to 1. It is updated every hour.'),
      votingWeight: measured
        .optional()
        .describe(
          'Its stake in the voting set times its factor. Besides the quorum of the stake, a version needs more than half of this weight.',
        ),
      ...stakeOnChain,
      gap: z
        .object({
          id: z.string().max(64).describe('A confirmation counts only for this id.'),
          message: z.string().max(256).describe('Why votes may be missing.'),
        })
        .optional()
        .describe('The gap in its history for which the signer has stopped. See `murmur key confirm`.'),
    })
    .optional(),
  evidence: z
    .object({
      reason: z.string().max(64).describe('DoubleVote: the key has signed two versions for one height.'),
      id: z.string().max(64).describe('`murmur evidence get ID` shows the proof.'),
      publicKey: z.string().max(132).describe('The stake key that cast the double vote, in hex.'),
      model: z.string().max(253).describe('Name of the Model.'),
      height: count.describe('The height: a number of training updates.'),
      versions: z.array(z.string().max(128)).max(2).describe('CIDs of the two versions.'),
    })
    .optional()
    .describe('Evidence that its stake key cast a double vote. Absent if there is none.'),
  conviction: z
    .object({
      reason: z.string().max(64).describe('FalseClaim, ForgedAnswer, DoubleNote or FalseSum.'),
      id: z.string().max(64).describe('`murmur evidence get ID` shows the proof.'),
      publicKey: z.string().max(132).describe('The stake key, in hex.'),
      model: z.string().max(253).describe('Name of the Model.'),
    })
    .optional()
    .describe(
      'Evidence of cheating that validators with more than a third of the stake have checked. Absent if there is none.',
    ),
});

/** One validator: a pod, a volume, an identity key and a stake key. */
export const ValidatorNode = object(
  'ValidatorNode',
  ValidatorNodeSpec,
  nodeStatus,
  [plainName('ValidatorNode', NAME_MAX)],
  nodeObjectTransitions,
);
export type ValidatorNode = z.output<typeof ValidatorNode>;
export type ValidatorNodeStatus = z.output<typeof nodeStatus>;

/** The part of a ValidatorNode from which the names of its Secrets follow. */
interface KeyOwner {
  readonly metadata: { readonly name: string };
  readonly spec: Pick<ValidatorNode['spec'], 'identity' | 'stake'>;
}

/** Name of the Secret with a validator's key: the one in the spec, or else the one that the operator creates. */
export function keySecretName(node: KeyOwner, which: keyof typeof KEY_SECRET_NAMES): string {
  const ref = which === 'identity' ? node.spec.identity.secretRef : node.spec.stake.keySecretRef;
  return ref?.name ?? KEY_SECRET_NAMES[which](node.metadata.name);
}

/** Whether a backend, as a validator reports it, computes on a GPU. A software device does not. */
export const isGpuBackend = (name: string): boolean => name === 'webgpu' || name === 'tensorflow-gpu';

/** What a validator reports after it has lost its GPU, and computes transformers on the CPU. */
export const LOST_GPU_BACKEND = 'webgpu-lost';
