/** Reads and parses request bodies, with limits for size and depth. */

import type { Readable } from 'node:stream';
import { parseDocument } from 'yaml';
import { errorMessage } from '../../lib/base/index.ts';
import { badRequest, StatusError } from '../status-error.ts';

/** The limit of the Kubernetes API server. */
const MAX_BODY_BYTES = 3 * 1024 * 1024;
/** Limit for nesting, since many functions are recursive. No Kubernetes object is nested that deeply. */
const MAX_DEPTH = 200;

const tooLarge = (): StatusError =>
  new StatusError(413, 'RequestEntityTooLarge', `Request entity too large: limit is ${MAX_BODY_BYTES}`);

/** @throws StatusError if the body is too large */
export async function readBody(source: Readable, length: string | undefined): Promise<Buffer> {
  if (Number(length ?? 0) > MAX_BODY_BYTES) throw tooLarge();
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of source as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > MAX_BODY_BYTES) throw tooLarge();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** @throws StatusError if the text is invalid or nested too deeply */
export function parseText(bytes: Buffer, format: 'json' | 'yaml'): unknown {
  const value = format === 'json' ? parseJson(bytes) : parseYaml(bytes);
  checkShape(value);
  return value;
}

function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString('utf8'));
  } catch (error) {
    throw badRequest(`the body is not valid JSON: ${errorMessage(error)}`);
  }
}

function parseYaml(bytes: Buffer): unknown {
  const document = parseDocument(bytes.toString('utf8'), { prettyErrors: false });
  const [error] = document.errors;
  if (error !== undefined) throw badRequest(`error parsing YAML: ${error.message}`);
  try {
    return document.toJS({ maxAliasCount: 100 });
  } catch (error) {
    throw badRequest(`error parsing YAML: ${errorMessage(error)}`);
  }
}

function checkShape(root: unknown): void {
  let level: unknown[] = [root];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (depth > MAX_DEPTH) throw badRequest(`the body is nested deeper than ${MAX_DEPTH} levels`);
    const next: unknown[] = [];
    for (const value of level) {
      if (typeof value !== 'object' || value === null) continue;
      // Assigning this field would change the object's prototype.
      if (Object.hasOwn(value, '__proto__')) throw badRequest('the field name "__proto__" is not allowed');
      for (const one of Object.values(value)) next.push(one);
    }
    level = next;
  }
}
