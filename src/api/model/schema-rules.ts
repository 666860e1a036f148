import { has, type Rule } from '../rules.ts';
import { hasSource } from './data.ts';
import { type Circumstance, IS_PRETRAINED, isTask, refuse } from './pretrained-rules.ts';

const HAS_SCHEMA = has('data.schema');
const IS_OWN_PROBE = `(has(self.data) && !${hasSource('self.data')})`;
const IS_TABULAR = `(${has('architecture.preset')} && self.architecture.preset == 'tabular')`;
const IS_EXTENDED = `(${has('data.columnEncoding')} && self.data.columnEncoding == 'extended')`;
const IS_CLASSIFICATION = `(!has(self.task) || self.task == 'classification')`;

const WITH_SCHEMA: Circumstance = {
  cel: HAS_SCHEMA,
  words: 'with data.schema',
};
const WITH_COLUMNS: Circumstance = {
  cel: has('data.schema.columns'),
  words: 'with data.schema.columns',
};

/** Refuses a schema that leaves a part of the encoding open, and fields that it would override. */
export const schemaRules: readonly Rule[] = [
  {
    cel: `!${IS_OWN_PROBE} || !${has('data.partition')} || self.data.partition != 'own' || ${HAS_SCHEMA} || ${isTask('generation')} || has(self.code)`,
    says: 'data.schema is required without data.source, so that all validators encode their rows alike: murmur data FILE --schema suggests one.',
    at: '.data.schema',
  },
  {
    cel: `!${HAS_SCHEMA} || ${IS_CLASSIFICATION} == has(self.data.schema.classes)`,
    says: 'data.schema.classes is required with task: classification and must not be set otherwise: list the classes, or change task.',
    at: '.data.schema',
  },
  {
    cel: `!${HAS_SCHEMA} || ${isTask('regression')} == has(self.data.schema.target)`,
    says: 'data.schema.target is required with task: regression and must not be set otherwise: set its offset and factor, or change task.',
    at: '.data.schema',
  },
  {
    cel: `!${HAS_SCHEMA} || ${IS_PRETRAINED} || has(self.data.schema.columns) || has(self.data.shape)`,
    says: 'data.schema.columns is required for a table: list the columns. For images and arrays, set data.shape.',
    at: '.data.schema',
  },
  {
    cel: `!${has('data.schema.classes')} || !has(self.data.classes) || self.data.classes == size(self.data.schema.classes)`,
    says: 'data.classes must be the number of data.schema.classes: correct or remove it.',
    at: '.data.classes',
  },
  {
    cel: `!${WITH_COLUMNS.cel} || (has(self.data.missing) && self.data.missing == 'fill') || self.data.schema.columns.all(c, !has(c.fill))`,
    says: 'data.schema.columns.fill has no effect without data.missing: fill: set that, or remove the fill values.',
    at: '.data.missing',
  },
  {
    cel: `!${WITH_COLUMNS.cel} || ${IS_TABULAR} || ${has('architecture.from')} || self.data.schema.columns.all(c, !has(c.bins))`,
    says: 'data.schema.columns.bins requires architecture.preset: tabular: set that, or remove the bins.',
    at: '.data.schema',
  },
  {
    cel: `!${HAS_SCHEMA} || !${IS_TABULAR} || (has(self.data.schema.columns) && self.data.schema.columns.all(c, has(c.bins) || has(c.factor) || has(c.categories) || (has(c.kind) && c.kind == 'boolean')))`,
    says: 'data.schema.columns needs bins or a factor for each number and date with preset: tabular: murmur data FILE --schema suggests them.',
    at: '.data.schema',
  },
  {
    cel: `!${WITH_COLUMNS.cel} || !${IS_EXTENDED} || self.data.schema.columns.all(c, !has(c.fill))`,
    says: 'data.schema.columns.fill cannot be used with data.columnEncoding: extended, in which being empty is a value: remove the fill values.',
    at: '.data.schema',
  },
  {
    cel: `!${has('data.schema.target.nonNegative')} || ${IS_EXTENDED}`,
    says: 'data.schema.target.nonNegative requires data.columnEncoding: extended: set that, or remove it.',
    at: '.data.schema',
  },
  {
    cel: `!${has('data.columnEncoding')} || !(${IS_PRETRAINED} || has(self.code))`,
    says: 'data.columnEncoding cannot be used with architecture.pretrained or code, which take no encoded columns: remove it.',
    at: '.data.columnEncoding',
  },
  {
    cel: `!${has('data.words')} || ${IS_EXTENDED}`,
    says: 'data.words requires data.columnEncoding: extended: set that, or remove it.',
    at: '.data.words',
  },
  ...refuse(['data.words'], WITH_SCHEMA, ', since versions would list words that no owner has reviewed: remove it.'),
  ...refuse(['data.scale', 'data.categories', 'data.ignore'], WITH_COLUMNS, ', which replaces it: remove it.'),
  ...refuse(['architecture.pretrained'], WITH_COLUMNS, ', since it reads texts or images: remove the columns.'),
  {
    cel: `!${WITH_SCHEMA.cel} || !${isTask('generation')}`,
    says: 'data.schema cannot be used with task: generation, which has neither columns nor labels: remove it.',
    at: '.data.schema',
  },
  {
    cel: `!${has('architecture.pretrained.lora')} || !${has('learning.baseline')} || !self.learning.baseline`,
    says: 'learning.baseline cannot be used with architecture.pretrained.lora, since a second adapter would double the cost: remove it.',
    at: '.learning.baseline',
  },
];
