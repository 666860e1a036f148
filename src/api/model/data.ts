import { z } from 'zod';
import { dataUrl } from '../grants.ts';
import { fileDigest, filePath, objectName, uploadCid } from '../metadata.ts';
import { decimal } from '../quantity.ts';
import { atMostOne, fieldAt, integer, type Rule, text, withRules } from '../rules.ts';
import { explicit, PLACEHOLDERS } from './defaults/encoding.ts';
import { fieldsWhere } from './fields.ts';
import { Mapping } from './mapping.ts';
import { dataSchema } from './schema.ts';
import { users } from './users.ts';

/** Data sets that are part of the release. */
export const BUILTIN_DATA = ['digits', 'spambase'] as const;

const SOURCES = fieldsWhere(({ parent }) => parent === 'data.source').map(({ path }) =>
  path.replace('data.source.', ''),
);
const ONE_SOURCE = `data.source must set exactly one of ${SOURCES.slice(0, -1).join(', ')} and ${SOURCES.at(-1)}.`;

/** CEL expression for whether there are shared data. @param of the expression for `data` */
export const hasSource = (of: string): string =>
  `(has(${of}.source) && (${SOURCES.map((field) => `has(${of}.source.${field})`).join(' || ')}))`;
const HAS_SOURCE = hasSource('self');
const IS_ON_WEB = `(has(self.source.url) && self.source.url.startsWith('http'))`;

/** Where the rows for validation, testing and judging models come from: the shared file, or each validator's own data. */
export const probeOf = ({ source }: { readonly source?: object | undefined }): 'source' | 'own' =>
  source !== undefined && SOURCES.every((name) => fieldAt(source, name) === undefined) ? 'own' : 'source';

/** Whether each validator has only its own data, and holds its test rows and its probe out of them. */
export const hasOwnProbe = (
  data: { readonly source?: object | undefined; readonly partition: string } | undefined,
): boolean => data?.partition === 'own' && probeOf(data) === 'own';

const source = withRules(
  z.object({
    builtin: z.enum(BUILTIN_DATA).optional().describe('A data set that is part of the release.'),
    url: dataUrl('data.source.url')
      .optional()
      .describe(
        'URL of a file on a web server, which requires data.sha256, or of a file or folder in a bucket or on a hub. The grants of the fleet have the credentials.',
      ),
    configMap: z
      .object({
        name: objectName('data.source.configMap.name'),
        key: text(/^[-._A-Za-z0-9]+$/, 253, 'data.source.configMap.key must be a key of the ConfigMap.')
          .default('data.csv')
          .describe('Key of the file in the ConfigMap.'),
      })
      .optional()
      .describe('A file in a ConfigMap.'),
    claim: z
      .object({
        claimName: objectName('data.source.claim.claimName').describe('The PersistentVolumeClaim.'),
        path: filePath('data.source.claim.path', 'train.csv').describe(
          'Path of the file in the volume, or of a folder with PNG, JPEG or WebP images or with the parts of a table.',
        ),
      })
      .optional()
      .describe('A file or folder in a PersistentVolumeClaim that all validators can mount.'),
    upload: z
      .object({
        cid: uploadCid('data.source.upload.cid must be the CID that murmur train --dry-run prints.').describe(
          'CID of the data. Validators accept only bytes that match it.',
        ),
        file: z.string().min(1).max(255).describe('Name of the file or folder that was sent.'),
      })
      .optional()
      .describe('A file or folder that murmur train sends to the validators. They keep it while a Model names it.'),
  }),
  [atMostOne(SOURCES, ONE_SOURCE)],
);

/** Formats of data files. */
export const DATA_FORMATS = ['auto', 'csv', 'npz', 'idx', 'images', 'parquet', 'jsonl', 'xlsx'] as const;

/** Ways to handle rows with missing cells. */
export const MISSING_CELLS = ['refuse', 'drop', 'fill'] as const;

/** Ways to turn the cells of a table into features. See ADR 117. */
const COLUMN_ENCODINGS = ['basic', 'extended'] as const;

const columnName = z.string().min(1).max(253);
const columnNames = z.array(columnName).min(1).max(1000);

/** The format of a table. Fields that are not set are detected from the first lines. */
const dialect = z.object({
  separator: z
    .enum(['comma', 'semicolon', 'tab', 'pipe', 'blanks'])
    .optional()
    .describe('The delimiter between cells.'),
  decimal: z.enum(['point', 'comma']).optional().describe('The decimal mark: 3.5 or 3,5.'),
  header: z.enum(['present', 'absent']).optional().describe('Whether the first row has the column names.'),
  dates: z
    .enum(['dayFirst', 'monthFirst'])
    .optional()
    .describe('Whether 3/4/2024 is 3 April (dayFirst) or 4 March (monthFirst).'),
  encoding: z
    .string()
    .min(1)
    .max(32)
    .optional()
    .describe(
      'Character encoding, such as windows-1251. Default: Unicode if the file is valid Unicode, else windows-1252.',
    ),
  sheet: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      'The sheet of an Excel workbook. Default: the one with train in its name, else the first that has a table.',
    ),
});

const ownFile = z.object({
  node: z.string().min(1).max(63).describe('The ValidatorNode that has the file.'),
  cid: uploadCid('data.ownFiles.cid must be the CID that murmur own-data writes.').describe(
    'CID of the file with a secret salt, so that it says nothing about the content.',
  ),
  label: columnName.optional().describe('Label column of this file. Default: data.label.'),
  dialect: dialect.optional().describe('How this file is written, where that differs from data.dialect.'),
  mapping: Mapping.optional().describe('Names, spellings and units of this file that differ from those of the Model.'),
});
export type OwnFile = z.output<typeof ownFile>;

export const ownFileOf = (
  data: Pick<ModelData, 'ownFiles'> | undefined,
  node: string | undefined,
): OwnFile | undefined => data?.ownFiles?.find((file) => file.node === node);

const split = z.object({
  seed: integer(0, 2_147_483_647).default(42).describe('Seed for choosing the held-out rows at random.'),
  testRows: integer(1, 1_000_000)
    .optional()
    .describe(
      'Number of rows to measure the accuracy with. No validator trains on them. Default: a fifth of the rows, or half of ' +
        'data.source with partition: own, and at most 2000. LoRA takes as many as it can evaluate in seconds.',
    ),
  validationRows: integer(1, 1_000_000)
    .optional()
    .describe(
      'Number of rows by which the best version is chosen. They are not test rows, and no validator trains on them. ' +
        'Default: a tenth of the other rows, but 50 to 2000 as far as they allow; none with serving.version latest.',
    ),
  group: columnName
    .optional()
    .describe(
      'Column of a table that names a patient, a machine or the like. Whole groups are held out, so the metrics are those for new ones. ' +
        'The column is no feature, unless it is in data.keep or findGroups is false.',
    ),
  findGroups: z
    .boolean()
    .optional()
    .describe(
      'Whether a column that names repeated patients, machines or the like is looked for, and then used as group is. Without one, ' +
        'dates along which the labels drift are used as time is. With false, the metrics hold only for the patients and days that ' +
        'the model was trained on. Default: true.',
    ),
  time: columnName
    .optional()
    .describe(
      'Column of a table with dates or numbers. The newest rows are test rows, and those just before them validation rows.',
    ),
  given: z
    .boolean()
    .optional()
    .describe(
      'Whether to use the sets that a folder or an archive comes with: files or folders named train and test, and val if there is one. ' +
        'All rows of test are then test rows, unless testRows is set. Of images, those of val are, if test has none with labels.',
    ),
});

/** Labelled records, and which validator trains on which of them. */
const fields = z.object({
  source: source.prefault({}).describe('Where the data are. Without it, each validator has only its own data.'),
  sha256: fileDigest('data.sha256')
    .optional()
    .describe('SHA-256 of the file as stored. A file with another digest is refused.'),
  format: z
    .enum(DATA_FORMATS)
    .default('auto')
    .describe(
      'csv, parquet, jsonl (JSON Lines, or an array of records), xlsx: a table with a label column. npz: NumPy arrays x and y. idx: the format of MNIST, requires data.labels. ' +
        'images: a zip, tar or folder that has a folder of PNG, JPEG or WebP images for each class, or a table of labels. auto: detected from the content.',
    ),
  shape: z
    .array(integer(1, 65_536))
    .min(1)
    .max(4)
    .optional()
    .describe(
      'Shape of a record: [28, 28, 1] is height, width, channels. Images are resized to it. Default: the shape in the file, or 64 x 64 for images that are large or of different sizes.',
    ),
  labels: z
    .object({
      file: filePath('data.labels.file', 'train-labels-idx1-ubyte.gz').describe(
        'Name of the file with the labels. It must be in the same folder, ConfigMap or URL path as the records.',
      ),
      sha256: fileDigest('data.labels.sha256').optional().describe('SHA-256 of the file with the labels.'),
    })
    .optional()
    .describe(
      'A separate file with the labels, for format idx, or for a table without a label column. For images: a table with their file names and labels.',
    ),
  label: columnName
    .optional()
    .describe(
      'Label column of a table: its name, "first", "last", or its number in quotes, from "1" on. Default: a column named label, ' +
        'class, target or y if its values fit, else the last one. For npz: name of the array of labels.',
    ),
  text: z
    .array(columnName)
    .min(1)
    .max(16)
    .optional()
    .describe(
      'Columns of a table with raw text, for architecture.pretrained. They are joined in this order, and other columns are not used.',
    ),
  ignore: columnNames
    .optional()
    .describe('Columns of a table to leave out: names, "first", "last", or numbers in quotes, from "1" on.'),
  keep: columnNames
    .optional()
    .describe(
      'Columns of a table that are features, although they look like the numbers of patients or give the label away.',
    ),
  categories: columnNames
    .optional()
    .describe('Columns of a table whose numbers are categories, not quantities. Columns of text always are.'),
  words: z
    .array(columnName)
    .min(1)
    .max(16)
    .optional()
    .describe(
      'Columns of a table with free text, whose words are used beside the other columns, without a pretrained model. Requires ' +
        'columnEncoding: extended. Versions list the words that are frequent in the training rows of data.source.',
    ),
  missing: z
    .enum(MISSING_CELLS)
    .optional()
    .describe(
      'How rows of a table with empty cells are handled. refuse: no validator trains until the table is fixed. drop: the rows are left ' +
        'out. fill: the cells get the mean of the column, or its most frequent category; with columnEncoding extended, being empty ' +
        'is a value, and rows without a label are left out. Default: fill with columnEncoding extended, drop with text and no schema, and refuse otherwise.',
    ),
  columnEncoding: z
    .enum(COLUMN_ENCODINGS)
    .optional()
    .describe(
      'How the columns of a table become features. basic: one for each number, date and category. extended: a date also gives hour, ' +
        'weekday and month, a column can have thousands of codes, being empty is a value with missing: fill, and labels that are never ' +
        'negative get no negative predictions. Default: extended for a table that gets or has preset: tabular, unless its schema has fill values; that of architecture.from; else basic.',
    ),
  classLabels: z
    .enum(['numbers', 'names'])
    .optional()
    .describe(
      'How a ClassLabel is read, which the library datasets stores in Parquet as numbers with a list of names. Default: names; numbers with a schema or architecture.from.',
    ),
  tokenization: integer(2, 3)
    .optional()
    .describe(
      'For task: generation. The rules by which rows become tokens. 3 learns tool calls and thoughts, leaves out rows that are marked as bad, and ' +
        'corrects errors of 2, which adapters that were trained with it keep. Default: that of architecture.from, or else 3.',
    ),
  missingValues: z
    .array(z.string().max(64))
    .max(32)
    .optional()
    .describe(
      'Texts that mean a missing cell, such as "-999". Empty cells always do, and so do NA, None and the like among numbers and dates. ' +
        'With [], NA is a category. Default: ?, NA, N/A, NaN, null, - and errors of spreadsheets.',
    ),
  dialect: dialect.optional().describe('The format of a table, if it cannot be detected from its first lines.'),
  classes: integer(2, 65_536)
    .optional()
    .describe(
      'Number of classes. Labels are names, or numbers from 0 to classes - 1. If it is set, versions name all classes. ' +
        'Default: counted in the data, and those of fewer than ten people become one class, (other).',
    ),
  scale: withRules(decimal('data.scale', '16'), [
    {
      cel: `!self.matches(r'^0([.]0*)?$')`,
      says: 'data.scale must be more than zero, because features are divided by it.',
    },
  ])
    .optional()
    .describe(
      'Features are divided by this number. Default: 255 for bytes; other columns are standardised to mean 0 and standard deviation 1.',
    ),
  split: split.prefault({}).describe('Which rows are held out for testing and validation.'),
  partition: z
    .enum(['iid', 'byLabel', 'own'])
    .default('iid')
    .describe(
      'Which rows a validator trains on. iid: equal random parts. byLabel: parts with few labels each. With both, every ' +
        'validator reads the whole file. ' +
        "own: the validator's local data; then data.source, if set, is used for validation and testing only.",
    ),
  ownFiles: z
    .array(ownFile)
    .max(256)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['node'] })
    .optional()
    .describe(
      'Own data for this Model, as murmur own-data has sent them to single validators. Others use spec.data of their ValidatorNode.',
    ),
  minRows: integer(1, 1_000_000_000)
    .optional()
    .describe(
      'For partition: own. A validator whose own data have fewer usable rows does not train on them, and code that tells of fewer is stopped. ' +
        'Default: none in one fleet. An agreement between owners gets 30, or more with learning.privacy.',
    ),
  schema: dataSchema
    .optional()
    .describe('Columns, classes and scaling. Default: inferred from data.source. murmur data --schema suggests one.'),
  probe: z
    .enum(['source', 'own'])
    .optional()
    .describe(
      'Where the rows for validation, testing and judging models come from. source: data.source. own: each validator holds them ' +
        'out of its local data and never sends them; this requires partition: own and data.schema. Default: own without data.source.',
    ),
  users: users
    .optional()
    .describe('Allows users of the network to send data and models (murmur user join). Default: not allowed.'),
});

const rules: readonly Rule[] = [
  {
    cel: `${HAS_SOURCE} || (has(self.partition) && self.partition == 'own')`,
    says: `${ONE_SOURCE} Without shared data, set data.partition: own and data.schema.`,
    at: '.source',
  },
  {
    cel: `!has(self.ownFiles) || (has(self.partition) && self.partition == 'own')`,
    says: 'data.ownFiles requires data.partition: own. Set it, or remove data.ownFiles.',
    at: '.ownFiles',
  },
  {
    cel: `!has(self.minRows) || (has(self.partition) && self.partition == 'own')`,
    says: 'data.minRows requires data.partition: own. Set it, or remove data.minRows.',
    at: '.minRows',
  },
  {
    cel: `!has(self.probe) || (self.probe == 'source') == ${HAS_SOURCE}`,
    says: 'data.probe must be source with data.source, and own without it: remove data.probe, or change data.source.',
    at: '.probe',
  },
  {
    cel: `${HAS_SOURCE} || !(has(self.sha256) || (has(self.labels) && has(self.labels.sha256)))`,
    says: 'data.sha256 and data.labels.sha256 cannot be used without data.source, since each validator has other files: remove them.',
    at: '.sha256',
  },
  {
    cel: `!${IS_ON_WEB} || has(self.sha256)`,
    says: 'data.sha256 is required with data.source.url: run sha256sum on the file and set it.',
    at: '.sha256',
  },
  {
    cel: `!${IS_ON_WEB} || !has(self.labels) || has(self.labels.sha256)`,
    says: 'data.labels.sha256 is required with data.source.url: run sha256sum on the file with the labels and set it.',
    at: '.labels',
  },
  {
    cel: `!has(self.labels) || !has(self.format) || self.format != 'npz'`,
    says: 'data.labels cannot be used with data.format npz: remove data.labels, or change data.format.',
    at: '.labels',
  },
  {
    cel: `!has(self.format) || self.format != 'idx' || has(self.labels)`,
    says: 'data.labels is required with data.format idx: set data.labels.file to the name of the file with the labels.',
    at: '.format',
  },
  {
    cel: `!has(self.source.builtin) || !has(self.format) || self.format in ['auto', 'csv']`,
    says: 'data.format must be auto or csv with data.source.builtin: remove it.',
    at: '.format',
  },
];

export const writtenData = withRules(fields, rules);

/** As a complete spec has them. */
export const data = withRules(
  fields.extend({
    split: split
      .extend({
        testRows: split.shape.testRows.default(PLACEHOLDERS.testRows),
        explicit: explicit('testRows'),
        /** Present if the test and validation rows are shares of all rows. */
        maxTestRows: integer(1, 10_000).optional(),
      })
      .prefault({}),
  }),
  rules,
);
export type ModelData = z.output<typeof data>;
export type DataSource = ModelData['source'];

/** Each validator has rows of its own, and there are no others. */
export const ONLY_OWN_DATA: ModelData = data.parse({ partition: 'own' });

/** A spec as the API server stores it. With `code`, it need not have `data`, while a complete spec does. See ADR 42. */
interface StoredSpec<Data> {
  readonly code?: object | undefined;
  readonly data?: Data | undefined;
}

/** The data of a spec, or those that its `code` implies. */
export const dataOf = <Data>({ code, data: given }: StoredSpec<Data>): Data | ModelData | undefined =>
  given ?? (code === undefined ? undefined : ONLY_OWN_DATA);

/** False for a pretrained model that is only stored and served. */
export const isTrained = (spec: StoredSpec<object>): boolean => dataOf(spec) !== undefined;

/** CEL expression for {@link isTrained}. */
export const IS_TRAINED = '(has(self.data) || has(self.code))';

/** How a validator's own table is written. It has no defaults, since they would replace running pods. */
export const OwnReading = z.object({
  label: columnName
    .optional()
    .describe(
      'Label column of this file, for all Models: its name, "first", "last", or its number in quotes. Default: that of the Model.',
    ),
  dialect: dialect
    .optional()
    .describe('How this file is written. Each field that is set replaces the one in data.dialect of the Model.'),
  mapping: Mapping.optional().describe('Names, spellings and units of this file that differ from those of the Models.'),
});
export type OwnReading = z.output<typeof OwnReading>;
