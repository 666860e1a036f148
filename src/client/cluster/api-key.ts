/** Finds the API key of a Model. It is never an argument, which other users of the machine could see. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Model } from '../../api/index.ts';
import { decodeText } from '../../lib/base/index.ts';
import { type Client, Forbidden, Secret } from '../../lib/kube/index.ts';
import { failed, fileReason, usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';

const VARIABLE = 'MURMURATION_API_KEY';
export const API_KEY_ADVICE = `Give the key with --api-key-file, or in ${VARIABLE}.`;

/**
 * The key from the file, else from the environment, else from the Model's Secret; undefined if the Model needs none.
 * @throws CommandError
 */
export async function apiKeyOf(
  { metadata, spec }: Model,
  file: string | undefined,
  { client, namespace }: { readonly client: Pick<Client, 'find'>; readonly namespace: string },
  { env, folder }: Pick<ClientIo, 'env' | 'folder'>,
): Promise<string | undefined> {
  const reference = spec.serving?.apiKeySecretRef;
  if (reference === undefined) return undefined;
  if (file !== undefined) {
    const bytes = await readFile(resolve(folder, file)).catch((error: unknown) => {
      throw usageError(
        `The file ${file} cannot be read: ${fileReason(error)}.`,
        'Give --api-key-file a file with the API key.',
      );
    });
    return checked(decodeText(bytes), file);
  }
  const given = env[VARIABLE];
  if (given !== undefined && given !== '') return checked(given, VARIABLE);
  const { name, key } = reference;
  const needs = `Model ${metadata.name} needs an API key`;
  const secret = await client.find(Secret, { namespace, name }).catch((error: unknown) => {
    throw error instanceof Forbidden
      ? failed(`${needs}, and you may not read its Secret ${name}.`, `Give the key in ${VARIABLE}.`)
      : error;
  });
  const stored = secret?.data?.[key];
  if (stored !== undefined) return checked(Buffer.from(stored, 'base64').toString(), `Secret ${name}`);
  throw failed(
    `${needs}, but there is no Secret ${name} with a key ${key} in namespace ${namespace}.`,
    'Create it, or remove serving.apiKeySecretRef from the Model.',
  );
}

function checked(text: string, source: string): string {
  const key = text.trim();
  if (key !== '' && !/\p{Cc}/u.test(key)) return key;
  throw usageError(
    `${source} does not hold an API key: it is empty, or has several lines.`,
    'Write the key alone, on one line.',
  );
}
