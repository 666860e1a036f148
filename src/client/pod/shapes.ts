/** Schemas of values in the answers of validators. */
import { z } from 'zod';

/** Text without control characters, which is safe to print on a terminal. */
export const printableText = (max: number) =>
  z
    .string()
    .max(max)
    .regex(/^\P{Cc}*$/u);

export const count = z.int().nonnegative();

/** The ranges of chunks that a validator holds. */
export const chunkRanges = z.array(z.tuple([count, count])).max(64);
