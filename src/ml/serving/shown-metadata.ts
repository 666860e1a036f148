/** The metadata as clients get them. Validators pass the whole schema to each other, so it is cut down where it leaves. Pure. */
import { z } from 'zod';
import type { ModelSpec } from '../../api/index.ts';
import { shownSchema, tableSchema } from '../data/index.ts';

const described = z.looseObject({ schema: tableSchema.optional().catch(undefined) });

/** @param body the answer to the verb `metadata`, from this validator or a neighbour */
export function shownMetadata(body: string, spec: ModelSpec): string {
  const { schema, ...metadata } = described.parse(JSON.parse(body));
  return JSON.stringify({ ...metadata, schema: schema && shownSchema(schema, spec) });
}
