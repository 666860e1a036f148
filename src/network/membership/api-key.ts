import { createHash } from 'node:crypto';

/**
 * The digest of a model's API key, as in `CharterModel.apiKeyDigest`. White space around the key is ignored: HTTP headers cannot carry
 * it, and a Secret that is created from a file often ends with a line break.
 */
export const apiKeyDigestOf = (modelUid: string, apiKey: string): string =>
  createHash('sha256').update(`${modelUid}\0${apiKey.trim()}`).digest('hex');
