/** What a status must say about the classes of a model, so that its F1 can be understood. */
import { z } from 'zod';

const MAX_SHOWN_CLASS_NAME = 64;

export const ClassSummary = z.object({
  count: z.int().min(0).describe('Number of classes. With more than two, f1 is the mean of the classes.'),
  positive: z
    .string()
    .max(MAX_SHOWN_CLASS_NAME)
    .exactOptional()
    .describe('With two classes: the one that f1 is about, which is the second.'),
});
export type ClassSummary = Readonly<z.output<typeof ClassSummary>>;

/** @param names absent if the classes are numbers */
export function classSummaryOf(count: number, names?: readonly string[]): ClassSummary {
  if (count !== 2) return { count };
  // The cut can fall between the two halves of an emoji.
  return { count, positive: (names?.[1] ?? '1').slice(0, MAX_SHOWN_CLASS_NAME).toWellFormed() };
}
