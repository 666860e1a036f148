import { z } from 'zod';
import { filePath, objectName, uploadCid } from '../metadata.ts';
import { exactlyOne, integer, text, withRules } from '../rules.ts';

export const DEFAULT_HUB = 'https://huggingface.co';

/** As a target of LoRA, it stands for all linear layers but the head. */
export const ALL_LINEAR = 'all-linear';
export const MAX_LORA_RANK = 128;
const REPOSITORY = /^[A-Za-z0-9][-._A-Za-z0-9]*(\/[A-Za-z0-9][-._A-Za-z0-9]*)?$/;

const lora = z.object({
  rank: integer(1, MAX_LORA_RANK).describe('Rank of the adapters, r in peft.'),
  alpha: integer(1, 1024).optional().describe('Adapters are scaled by alpha / rank. Default: twice the rank.'),
  targetModules: z
    .array(z.string().min(1).max(64))
    .min(1)
    .max(16)
    .optional()
    .describe(
      'Linear layers that get adapters, by the end of their names, as in peft, or [all-linear]. Default: as in peft.',
    ),
  maxLength: integer(8, 32_768)
    .optional()
    .describe(
      'For task: generation. Tokens of a row in training. Longer chats are truncated, and longer texts are split. Default: 512 for chats, and 128 for texts.',
    ),
  quantizedBase: z
    .boolean()
    .optional()
    .describe(
      'true: trains on the weights of quantize, as QLoRA does, which needs much less memory and disk. Default: false, which trains in float32.',
    ),
});
export type Lora = z.output<typeof lora>;

const adapter = withRules(
  z.object({
    hub: text(
      REPOSITORY,
      200,
      'architecture.pretrained.adapter.hub must be the name of a repository, such as team/support-lora.',
    )
      .optional()
      .describe('A repository on the hub. It is read with the endpoint and the token of the base.'),
    revision: z
      .string()
      .min(1)
      .max(128)
      .optional()
      .describe('Branch, tag or commit of the repository. It is resolved once. Default: main.'),
    claim: z
      .object({
        claimName: objectName('architecture.pretrained.adapter.claim.claimName').describe('The PersistentVolumeClaim.'),
        path: filePath('architecture.pretrained.adapter.claim.path', 'adapters/support')
          .optional()
          .describe('Path of the folder with adapter_config.json in the volume. Default: the root of the volume.'),
      })
      .optional()
      .describe(
        'A folder that peft or murmur pull has written, in a PersistentVolumeClaim that all validators can mount.',
      ),
    upload: z
      .object({
        cid: uploadCid(
          'architecture.pretrained.adapter.upload.cid must be the CID that murmur train --dry-run prints.',
        ).describe('CID of its two files.'),
      })
      .optional()
      .describe('A folder that murmur train --adapter sends to the validators.'),
    ignoreBaseName: z
      .boolean()
      .optional()
      .describe(
        'true: accepts an adapter that names another base, such as a renamed copy. Shapes must still fit. Default: false.',
      ),
  }),
  [
    exactlyOne(
      ['hub', 'claim', 'upload'],
      'architecture.pretrained.adapter must set exactly one of hub, claim and upload.',
    ),
    {
      cel: 'has(self.hub) || !has(self.revision)',
      says: 'architecture.pretrained.adapter takes revision only with hub: remove it.',
    },
  ],
);

/** The key is a file name in every pod of the network. Its content goes to the endpoint, so it must not be a private key. */
const tokenKey = withRules(
  text(
    /^[-_A-Za-z0-9][-._A-Za-z0-9]*$/,
    253,
    'architecture.pretrained.tokenSecretRef.key must be a key of the Secret that does not begin with a dot.',
  ),
  [
    {
      cel: `!self.endsWith('.key')`,
      says: 'architecture.pretrained.tokenSecretRef.key must not end in .key, as private keys do: store the token under another key.',
    },
  ],
);

/** A transformer with its weights, in the format of Hugging Face. */
export const pretrained = withRules(
  z.object({
    hub: text(
      REPOSITORY,
      200,
      'architecture.pretrained.hub must be the name of a repository, such as sentence-transformers/all-MiniLM-L6-v2.',
    )
      .optional()
      .describe('A repository on the hub, such as sentence-transformers/all-MiniLM-L6-v2.'),
    claim: z
      .object({
        claimName: objectName('architecture.pretrained.claim.claimName').describe('The PersistentVolumeClaim.'),
        path: filePath('architecture.pretrained.claim.path', 'models/minilm')
          .optional()
          .describe('Path of the folder with config.json in the volume. Default: the root of the volume.'),
      })
      .optional()
      .describe('A folder that save_pretrained has written, in a PersistentVolumeClaim that all validators can mount.'),
    revision: z
      .string()
      .min(1)
      .max(128)
      .optional()
      .describe('Branch, tag or commit of the repository. It is resolved once. Default: main.'),
    endpoint: text(
      /^https?:\/\/[^\s/@?#\\][^\s@?#\\]*$/,
      2048,
      'architecture.pretrained.endpoint must begin with http:// or https:// and hold no spaces, query or password: put a token into tokenSecretRef.',
    )
      .optional()
      .describe(`URL of the hub, or of a mirror. It can be changed. Default: ${DEFAULT_HUB}.`),
    tokenSecretRef: z
      .object({
        name: objectName('architecture.pretrained.tokenSecretRef.name').describe('The Secret.'),
        key: tokenKey.default('token').describe('Key of the token in the Secret.'),
      })
      .optional()
      .describe('An access token of the hub, for gated and private repositories. It can be changed.'),
    quantize: z
      .enum(['int8', 'int4'])
      .optional()
      .describe('Serves the linear layers with 8-bit or mostly 4-bit weights. Needs onnxruntime.'),
    chatTemplate: z
      .string()
      .min(1)
      .max(32_768)
      .optional()
      .describe(
        'For task: generation. A chat template in Jinja, for training and serving. Default: that of the model.',
      ),
    lora: lora.optional().describe('Trains LoRA adapters. Without it, only a head is trained on frozen embeddings.'),
    adapter: adapter
      .optional()
      .describe(
        'An existing LoRA adapter in the format of peft. It is served, and with lora, training starts from it.',
      ),
  }),
  [
    exactlyOne(['hub', 'claim'], 'architecture.pretrained must set exactly one of hub and claim.'),
    {
      cel: 'has(self.hub) || !(has(self.revision) || has(self.endpoint) || has(self.tokenSecretRef))',
      says: 'architecture.pretrained takes revision, endpoint and tokenSecretRef only with hub: remove them.',
    },
  ],
);
export type Pretrained = z.output<typeof pretrained>;

/** A pin must fit into a validator's report. */
export const MAX_PRETRAINED_FILES = 48;

const pinnedFile = z.object({
  path: z.string().min(1).max(128).describe('Path in the repository.'),
  bytes: z.int().min(0).describe('Size in bytes.'),
  digest: z
    .string()
    .max(72)
    .regex(/^(sha256:[0-9a-f]{64}|gitsha1:[0-9a-f]{40})$/)
    .describe('SHA-256 of the file, or its object name in git if the hub does not list that.'),
});
export type PinnedFile = z.output<typeof pinnedFile>;

const adapterPin = z.object({
  commit: z.string().max(64).exactOptional().describe('Commit of the repository. Absent for a claim.'),
  files: z.array(pinnedFile).min(2).max(2).describe('Its settings and its weights.'),
  rank: z.int().min(1).max(MAX_LORA_RANK).describe('The highest rank of its matrices.'),
  targetModules: z.array(z.string().min(1).max(64)).min(1).max(16).describe('The linear layers that it adapts.'),
});
export type AdapterPin = z.output<typeof adapterPin>;

/** The exact files of a pretrained model. Validators accept no others. */
export const PretrainedPin = z.object({
  commit: z.string().max(64).exactOptional().describe('Commit of the repository. Absent for a claim.'),
  license: z.string().max(64).exactOptional().describe('License that the model card names.'),
  files: z.array(pinnedFile).min(1).max(MAX_PRETRAINED_FILES).describe('The files that are used, sorted by path.'),
  adapter: adapterPin.exactOptional().describe('The files of architecture.pretrained.adapter.'),
});
export type PretrainedPin = z.output<typeof PretrainedPin>;

/** What the stages of a pipeline are made of. */
export const LayerSizes = z.object({
  layers: z.int().min(1).max(4096).describe('Number of layers.'),
  layerBytes: z.int().min(1).describe('Size of the matrices of one layer, in float32.'),
  headBytes: z.int().min(0).describe('The same for the head, which belongs to the last stage.'),
});
export type LayerSizes = z.output<typeof LayerSizes>;

/** What one validator needs for a pretrained model, or with a pipeline for its largest stage. */
export const SizeEstimate = z.object({
  memoryBytes: z.int().min(0).describe('Memory, for resources.limits.memory.'),
  diskBytes: z.int().min(0).describe('What is kept on the volume, without data.'),
  storageBytes: z.int().min(0).describe('The same with reserves, for storage.size.'),
  stages: z
    .int()
    .min(1)
    .exactOptional()
    .describe('Stages of the pipeline, or those that one would need. Absent if no division fits on the validators.'),
});
export type SizeEstimate = z.output<typeof SizeEstimate>;

/** The version that holds the files of a pretrained model. Trained versions name it as their base. */
export const BaseVersion = z.object({
  cid: z.string().max(128).describe('CID of the version.'),
  bytes: z.int().min(0).describe('Size in bytes.'),
  chunks: z.int().min(0).describe('Number of chunks.'),
  layerStarts: z
    .array(z.int().min(0))
    .max(256)
    .describe('Index of the first chunk of each layer, in ascending order. Shards are cut there.'),
  sizes: LayerSizes.exactOptional().describe('Only for a Model with a pipeline.'),
});
export type BaseVersion = z.output<typeof BaseVersion>;

/** What a Model's status says of its pretrained model. The fields of the pin are absent until validators agree on them. */
export const pretrainedStatus = z.object({
  ...PretrainedPin.shape,
  files: PretrainedPin.shape.files.exactOptional().describe('The files that are used, sorted by path.'),
  base: BaseVersion.exactOptional().describe('The version with these files. Absent until most validators have it.'),
  estimate: SizeEstimate.exactOptional().describe(
    'What one validator needs, or with a pipeline the largest stage. It is known before the weights are downloaded.',
  ),
  chat: z.boolean().exactOptional().describe('True if the files have a chat template, so that the model can chat.'),
  download: z
    .object({
      source: z.enum(['hub', 'claim', 'peers']).describe('Where the files come from.'),
      bytes: z.int().min(0).describe('Bytes that have arrived.'),
      total: z.int().min(0).describe('Bytes of all files.'),
      summary: z.string().max(64).describe('Progress as text, such as "40 % of 90 MB".'),
    })
    .exactOptional()
    .describe('Progress of the download, or else of the slowest copy. Absent while no validator is getting the files.'),
});
export type PretrainedStatus = z.output<typeof pretrainedStatus>;

/** The files that a status has pinned. */
export function pinOf({ commit, license, files, adapter }: PretrainedStatus = {}): PretrainedPin | undefined {
  return (
    files && {
      ...(commit === undefined ? {} : { commit }),
      ...(license === undefined ? {} : { license }),
      files,
      ...(adapter && { adapter }),
    }
  );
}
