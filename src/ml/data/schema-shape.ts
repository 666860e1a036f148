import { z } from 'zod';
import { MAX_CODES } from './codes/code-survey.ts';
import { MAX_EFFECTS } from './codes/effects.ts';
import type { TableSchema } from './schema.ts';
import { MAX_WORDS } from './words/word-survey.ts';

/** As long as a cell of a table can be. Messages have a limit too. */
const text = z.string().max(64 * 1024);
const MAX_COLUMNS = 1_000_000;
const MAX_CATEGORIES = 65_536;
/** Labels range from 0 to 65535. */
export const MAX_CLASSES = 65_536;
const MAX_IMAGE_SIDE = 65_536;

/** Numbers of a table are converted to float32, where larger ones would be infinite. */
const finite = z.number().refine((value) => Number.isFinite(Math.fround(value)), 'is not a finite 32-bit number');
const name = text.exactOptional();
const missingValues = z.array(text).max(64).exactOptional();
const empty = z.enum(['neutral', 'feature']).exactOptional();
const measured = {
  name,
  missingValues,
  fill: finite.nullable().exactOptional(),
  empty,
  mean: finite.exactOptional(),
  origin: finite.exactOptional(),
};

const column = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('number'), ...measured, unit: text.exactOptional() }),
  z.object({ kind: z.literal('boolean'), ...measured }),
  z.object({ kind: z.literal('date'), ...measured, dates: z.enum(['dayFirst', 'monthFirst']).exactOptional() }),
  z
    .object({
      kind: z.literal('category'),
      name,
      missingValues,
      categories: z.array(text).max(MAX_CATEGORIES).exactOptional(),
      open: z.boolean().exactOptional(),
      codes: z.array(text).max(MAX_CODES).exactOptional(),
      effects: z.array(z.array(finite).max(MAX_CODES)).min(1).max(MAX_EFFECTS).exactOptional(),
      fill: text.nullable().exactOptional(),
      empty,
    })
    .refine(
      ({ categories, codes, effects }) =>
        codes === undefined
          ? categories !== undefined && effects === undefined
          : categories === undefined && effects?.every(({ length }) => length === codes.length) === true,
      'must have either categories, or codes with their effects',
    ),
  z
    .object({
      kind: z.literal('text'),
      name,
      missingValues,
      words: z.array(text).max(MAX_WORDS),
      effects: z.array(z.array(finite).max(MAX_WORDS)).min(1).max(MAX_EFFECTS),
      fill: z.null(),
      empty,
    })
    .refine(
      ({ words, effects }) => effects.every(({ length }) => length === words.length),
      'must have the effects of each word',
    ),
]);

/** Checks a {@link TableSchema} that was received from a validator. Fields that are unknown here are left out. */
export const tableSchema: z.ZodType<TableSchema> = z.object({
  columns: z.array(column).max(MAX_COLUMNS),
  ignored: z.array(text).max(MAX_COLUMNS).exactOptional(),
  label: text.exactOptional(),
  labelAt: z.int().min(0).max(MAX_COLUMNS).exactOptional(),
  labelUnit: text.exactOptional(),
  classes: z.array(text).min(1).max(MAX_CLASSES).exactOptional(),
  image: z.array(z.int().min(1).max(MAX_IMAGE_SIDE)).min(2).max(3).exactOptional(),
});
