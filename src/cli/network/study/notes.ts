/** What the commands of a study remember in annotations of the Network, so that later ones need fewer flags and can check more. */
import { z } from 'zod';
import { ANNOTATIONS, OwnReading } from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { failed } from '../../../client/errors.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { decodeJson } from '../../../network/joint/index.ts';
import { type JointNetwork, NetworkKind } from '../joint-network.ts';
import { invitationSchema, MAX_FILE_BYTES } from './formats.ts';

const SCHEMAS = {
  invitation: invitationSchema,
  reading: OwnReading,
  mailed: z.array(z.object({ file: z.string(), contains: z.string(), bytes: z.int(), to: z.array(z.string()) })),
};

export type Notes = { readonly [Name in keyof typeof SCHEMAS]: z.output<(typeof SCHEMAS)[Name]> };

/** @throws CommandError if the annotation was edited */
export function noteOf<Name extends keyof Notes>(network: JointNetwork, name: Name): Notes[Name] | undefined {
  const text = network.object.metadata.annotations?.[ANNOTATIONS[name]];
  const schemas: { readonly [One in keyof Notes]: z.ZodType<Notes[One]> } = SCHEMAS;
  try {
    return text === undefined ? undefined : decodeJson(text, schemas[name], 'its value', MAX_FILE_BYTES);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    throw failed(
      `The annotation ${ANNOTATIONS[name]} of Network ${network.name} cannot be read: ${error.message}.`,
      'Use the release of murmur that has written it, or remove it.',
    );
  }
}

export async function writeNotes(
  { client, namespace }: Connection,
  name: string,
  notes: Partial<Notes>,
): Promise<void> {
  const names = Object.keys(notes) as (keyof Notes)[];
  const annotations = Object.fromEntries(names.map((one) => [ANNOTATIONS[one], JSON.stringify(notes[one])]));
  await client.patch(NetworkKind, { namespace, name }, { metadata: { annotations } }, { fieldManager: 'murmur' });
}
