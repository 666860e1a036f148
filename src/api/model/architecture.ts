import { z } from 'zod';
import { dataUrl } from '../grants.ts';
import { fileDigest, filePath, objectName } from '../metadata.ts';
import { positiveDecimal } from '../quantity.ts';
import { atMostOne, exactlyOne, integer, withRules } from '../rules.ts';
import { pretrained } from './pretrained.ts';

/** Predefined architectures. */
export const PRESETS = ['mlp', 'logistic', 'cnn', 'text', 'pegasos', 'tabular'] as const;

/** Layers that every backend can train, by their names in Keras. */
export const LAYERS = [
  'InputLayer',
  'Dense',
  'Activation',
  'ReLU',
  'LeakyReLU',
  'Softmax',
  'Dropout',
  'SpatialDropout1D',
  'SpatialDropout2D',
  'Flatten',
  'Reshape',
  'Rescaling',
  'Embedding',
  'Conv1D',
  'Conv2D',
  'DepthwiseConv2D',
  'SeparableConv2D',
  'MaxPooling1D',
  'MaxPooling2D',
  'AveragePooling1D',
  'AveragePooling2D',
  'GlobalAveragePooling1D',
  'GlobalAveragePooling2D',
  'GlobalMaxPooling1D',
  'GlobalMaxPooling2D',
  'ZeroPadding2D',
  'BatchNormalization',
  'LayerNormalization',
  'Add',
  'Concatenate',
  'LSTM',
  'GRU',
] as const;

/** Enough for the 128 layers that a model may have. */
const MAX_KERAS_LENGTH = 256 * 1024;

const layer = z.object({
  class_name: z.enum(LAYERS).describe('Name of the layer in Keras.'),
  config: z
    .looseObject({})
    .optional()
    .describe('Configuration of the layer as in Keras: {units: 32, activation: relu}.'),
  name: z.string().max(256).optional().describe('Name by which the layers of a functional model refer to this one.'),
  inbound_nodes: z
    .array(z.looseObject({}))
    .max(16)
    .optional()
    .describe('Inputs of the layer in a functional model, as Keras 3 writes them. Default: the layer before it.'),
  module: z.string().max(256).optional().describe('Python module of the layer, as Keras 3 writes it.'),
  registered_name: z.string().max(256).nullable().optional().describe('Written by Keras 3. It is not used.'),
  build_config: z.looseObject({}).optional().describe('Written by Keras 3. It is not used.'),
});

/** Layers from first to last. */
export const Layers = z.array(layer).min(1).max(128);

const from = withRules(
  z.object({
    url: dataUrl('architecture.from.url')
      .optional()
      .describe(
        'URL of the manifest.cbor or model.json, such as that of a backup in s3://. The files with the weights must be in the same folder.',
      ),
    claim: z
      .object({
        claimName: objectName('architecture.from.claim.claimName').describe('The PersistentVolumeClaim.'),
        path: filePath('architecture.from.claim.path', 'model/model.json').describe(
          'Path of the manifest.cbor or model.json in the volume. The files with the weights must be in the same folder.',
        ),
      })
      .optional()
      .describe('A model in a PersistentVolumeClaim that all validators can mount.'),
    sha256: fileDigest('architecture.from.sha256').describe(
      'SHA-256 of manifest.cbor. Or that of model.json followed by the files with the weights, in the order of its weightsManifest: ' +
        'cat model.json *.bin | sha256sum.',
    ),
  }),
  [exactlyOne(['url', 'claim'], 'architecture.from must set exactly one of url and claim.')],
);

/**
 * The architecture of a model: a preset, a Keras model or its list of layers, a TensorFlow.js model whose training is continued, or a
 * pretrained transformer. The input is the features of one record.
 */
export const architecture = withRules(
  z.object({
    preset: z
      .enum(PRESETS)
      .optional()
      .describe(
        'mlp: one hidden layer of 32 units with relu, or 128 for regression. logistic: no hidden layer. cnn: two convolutional layers, ' +
          'for images. text: the mean of token embeddings. pegasos: a linear support vector machine. tabular: the best for tables, ' +
          'with numbers in bins, and its own defaults for learning.optimizer and learning.batchSize. Default: tabular if data.source or data.format shows a table without a schema, else mlp.',
      ),
    layers: Layers.optional().describe('Layers from first to last, as in the JSON of a Keras model.'),
    // Text, because a null in an object means removal in a merge patch, and so would change this immutable field.
    keras: z
      .string()
      .min(1)
      .max(MAX_KERAS_LENGTH)
      .optional()
      .describe('A sequential or functional model of Keras: the text that model.to_json() returns.'),
    from: from
      .optional()
      .describe(
        'A model to start from, with its weights: a version that murmur pull or a backup has saved, also a head or a LoRA adapter, or a TensorFlow.js layers model.',
      ),
    pretrained: pretrained.optional().describe('A pretrained transformer from a hub or a volume.'),
    vocabulary: integer(2, 10_000_000)
      .optional()
      .describe('For preset: text. Number of tokens. Features are token ids from 0 to vocabulary - 1.'),
    lambda: positiveDecimal('architecture.lambda', '0.0001')
      .optional()
      .describe('For preset: pegasos. Strength of the regularisation. Default: "0.0001".'),
  }),
  [
    atMostOne(
      ['preset', 'layers', 'from'],
      'architecture takes only one of preset, layers and from: remove the others.',
    ),
    {
      cel: '!has(self.keras) || !(has(self.preset) || has(self.layers) || has(self.from))',
      says: 'architecture.keras cannot be used with preset, layers or from: remove one of them.',
      at: '.keras',
    },
    {
      cel: '!has(self.pretrained) || !(has(self.preset) || has(self.layers) || has(self.keras))',
      says: 'architecture.pretrained cannot be used with preset, layers or keras: remove one of them.',
      at: '.pretrained',
    },
    {
      cel: `has(self.vocabulary) == (has(self.preset) && self.preset == 'text')`,
      says: 'architecture.vocabulary is required with preset: text and must not be set otherwise: set it to the number of tokens.',
      at: '.vocabulary',
    },
    {
      cel: `!has(self.lambda) || (has(self.preset) && self.preset == 'pegasos')`,
      says: 'architecture.lambda can only be used with preset: pegasos: remove it.',
      at: '.lambda',
    },
  ],
);
export type Architecture = z.output<typeof architecture>;

/** For preset tabular. Exports have a matrix of features times ramps, and manifests list all ramps. */
export const MAX_ENCODED_FEATURES = 2000;

export const isTabular = ({ architecture }: { readonly architecture: Pick<Architecture, 'preset'> }): boolean =>
  architecture.preset === 'tabular';
export type ArchitectureSource = z.output<typeof from>;
