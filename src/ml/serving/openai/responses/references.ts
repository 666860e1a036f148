/**
 * Vercel's AI SDK sends only the ids of earlier answers, as if they were stored. So it gets ids that contain their text, which any pod
 * can read. A stream names the id before its text is known, and cannot do that. See ADR 124.
 */
import { ParameterError } from '../requests.ts';

const WITH_TEXT = /^(msg|rs)_[0-9a-f]{32}_([\w-]*)$/;

export const sendsReferences = (userAgent = ''): boolean => /\bai-sdk\b/.test(userAgent);

export const idWithText = (id: string, text: string): string => `${id}_${Buffer.from(text).toString('base64url')}`;

/** The text is the client's own, like that of a whole item, and so needs no signature. @throws ParameterError */
export function referredItem(id: unknown): object {
  const [, prefix, encoded] = WITH_TEXT.exec(typeof id === 'string' ? id : '') ?? [];
  if (encoded === undefined) {
    throw new ParameterError(
      'input',
      '"input" has an item_reference, but responses are not stored. Set "store" to false, so that the client sends whole items. ' +
        "In Vercel's AI SDK, that is providerOptions: {openai: {store: false}}.",
    );
  }
  const content = Buffer.from(encoded, 'base64url').toString();
  return prefix === 'rs' ? { type: 'reasoning', content } : { type: 'message', role: 'assistant', content };
}
