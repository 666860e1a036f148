import { z } from 'zod';
import { dialect } from './model/data.ts';

/** How a validator's own table is written. It has no defaults, since they would replace running pods. */
export const OwnReading = z.object({
  label: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      'Label column of this file, for all Models: its name, "first", "last", or its number in quotes. Default: that of the Model.',
    ),
  dialect: dialect
    .optional()
    .describe('How this file is written. Each field that is set replaces the one in data.dialect of the Model.'),
});
export type OwnReading = z.output<typeof OwnReading>;
