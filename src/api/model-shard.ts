import { z } from 'zod';
import { ready, statusBase } from './conditions.ts';
import { localRef, object, plainName, selector } from './metadata.ts';
import { LayerRange } from './model/pipeline.ts';
import { immutable, integer, type Transition, text, withRules } from './rules.ts';

/**
 * CID of a manifest (CIDv1, DAG-CBOR, sha2-256) in base32, or the number of a version. Validators reject a whole charter with a
 * malformed CID, so it is checked here.
 */
const cidOrNumber = text(
  /^(bafyrei[a-h][a-z2-7]{50}[aeimquy4]|[1-9][0-9]{0,14})$/,
  59,
  'versionCid must be the whole CID of a version, "bafyrei..." with 59 characters, or its number in quotes, as murmur versions lists them.',
);

/** Rules about changes of a shard's spec. */
export const shardTransitions: readonly Transition[] = [
  immutable('modelRef', 'Create a ModelShard for the other model.'),
  immutable('index', 'Create a ModelShard for the other range.'),
  immutable('of', 'Create ModelShards for the other division.'),
  immutable('layers', 'Create a Model with another pipeline.'),
];

/** Spec of a shard: a contiguous range of a version's chunks. */
export const ModelShardSpec = withRules(
  z.object({
    modelRef: localRef('modelRef', 'Model').describe('The Model that the shard belongs to.'),
    index: integer(0, 1023).describe('Index of this shard, from 0.'),
    of: integer(1, 1024).describe('Number of shards that the model is divided into.'),
    replicas: integer(1, 100).default(3).describe('Number of validators that should hold a copy.'),
    placement: z
      .object({
        spread: text(
          /^[A-Za-z0-9]([A-Za-z0-9._/-]*[A-Za-z0-9])?$/,
          316,
          'placement.spread must be the label of a topology such as "kubernetes.io/hostname".',
        )
          .default('kubernetes.io/hostname')
          .describe('Topology label over which the copies are spread.'),
        nodeSelector: selector.optional().describe('Labels that a node must have for its validators to hold a copy.'),
      })
      .prefault({})
      .describe('Which validators may hold a copy.'),
    layers: LayerRange.optional().describe(
      'For a Model with a pipeline: the stage that the holders run. The operator sets it.',
    ),
    versionCid: cidOrNumber
      .optional()
      .describe('CID or number of the version to keep. Default: always the newest certified version.'),
  }),
  [
    {
      cel: 'self.index < self.of',
      says: 'index must be less than of: parts are numbered from 0 to of - 1.',
      at: '.index',
    },
  ],
  shardTransitions,
);
export type ModelShardSpec = z.output<typeof ModelShardSpec>;

const count = z.int().min(0);
/**
 * State of a validator's copy of a shard.
 * - Assigned: it has no chunk yet.
 * - Fetching: it has some of the chunks.
 * - Verified: it has every chunk, and reports.
 * - Stale: it has stopped reporting; the operator waits for it to come back.
 *
 * In the other states the copy no longer counts. It stays listed until enough other validators have every chunk.
 * - Draining: the validator is leaving, or another one is a better place.
 * - Lost: it has been silent for too long.
 * - Corrupt: it fails storage challenges.
 */
export const HOLDER_STATES = ['Assigned', 'Fetching', 'Verified', 'Stale', 'Draining', 'Lost', 'Corrupt'] as const;
export type HolderState = (typeof HOLDER_STATES)[number];

const shardStatus = z.object({
  ...statusBase,
  ready,
  versionCid: z.string().max(128).optional().describe('CID of the version that the shard belongs to.'),
  versionAge: count.optional().describe('Number of that version, if spec.versionCid names it by its number.'),
  chunks: count.optional().describe('Number of chunks in the shard: of the version, and of its pretrained model.'),
  base: z
    .object({
      cid: z.string().max(128).describe('CID of the version with the files of the pretrained model.'),
      firstChunk: count.describe('Index of the first chunk. Shards are cut between layers.'),
      chunks: count.describe('Number of chunks.'),
      bytes: count.describe('Size in bytes.'),
    })
    .optional()
    .describe('The part of the shard that belongs to a pretrained model. It is included in chunks and bytes.'),
  stage: z
    .object({
      loadedBy: z
        .array(z.string().max(253))
        .max(128)
        .describe('Holders that have loaded the stage, and are reporting.'),
      millisecondsPerToken: z.string().max(32).optional().describe('Time in which they compute a token, on average.'),
      summary: z.string().max(1200).describe('Layers, holders and time, for the column STAGE.'),
    })
    .optional()
    .describe('The stage of a pipeline. A copy is complete only when its holder has loaded it.'),
  retainedChunks: count
    .optional()
    .describe(
      'Number of chunks of the best, the served, the pinned and earlier versions that holders keep in addition. Absent if there are none.',
    ),
  bytes: count.optional().describe('Size of one copy, in bytes.'),
  holders: z
    .array(
      z.object({
        node: z.string().max(253).describe('Name of the ValidatorNode.'),
        state: z
          .enum(HOLDER_STATES)
          .describe(
            'Assigned: no chunk yet. Fetching: some chunks. Verified: every chunk, also the retained ones. Stale: not reporting. ' +
              'Draining, Lost, Corrupt: this copy no longer counts.',
          ),
        chunks: count.describe('Number of chunks of the shard that it holds.'),
        machine: z.string().max(253).optional().describe('Node that its pod runs on, or ran on last.'),
        zone: z.string().max(253).optional().describe('Zone of that node.'),
      }),
    )
    .max(128)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['node'] })
    .optional()
    .describe('Validators that hold a copy, or should.'),
  availableReplicas: count.optional().describe('Number of validators that have every chunk and are reporting.'),
  copied: z.string().max(32).optional().describe('Chunks copied so far and chunks in all copies, such as "37/48".'),
  replicatedCid: z.string().max(128).optional().describe('CID of the newest version that was fully replicated.'),
  repair: z
    .object({
      since: z.string().max(64).meta({ format: 'date-time' }).describe('When the loss was detected.'),
      lost: z.array(z.string().max(253)).max(128).describe('Names of the ValidatorNodes whose copies were lost.'),
    })
    .optional()
    .describe('The repair in progress after copies were lost. Absent if there is none.'),
});

/** A contiguous range of the chunks of a model version, and the validators that hold copies of it. */
export const ModelShard = object('ModelShard', ModelShardSpec, shardStatus, [plainName('ModelShard', 63)]);
export type ModelShard = z.output<typeof ModelShard>;
export type ModelShardStatus = z.output<typeof shardStatus>;
