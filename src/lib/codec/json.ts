import type { z } from 'zod';

/** JSON that fits the schema. Undefined if the text is missing, damaged or of another shape. */
export function jsonIfValid<S extends z.ZodType>(
  text: Uint8Array | string | undefined,
  schema: S,
): z.output<S> | undefined {
  if (text === undefined) return undefined;
  try {
    return schema.parse(JSON.parse(typeof text === 'string' ? text : Buffer.from(text).toString()));
  } catch {
    return undefined;
  }
}
