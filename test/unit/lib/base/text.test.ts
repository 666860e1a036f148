import { describe, expect, it } from 'vitest';
import { decodeText } from '../../../../src/lib/base/text.ts';

const text = '{"name": "Zoë"}\r\n';
const swapped = (bytes: Buffer): Buffer => Buffer.from(bytes).swap16();

describe('a text in a file', () => {
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16, little end first', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16, big end first', swapped(Buffer.from(`\ufeff${text}`, 'utf16le'))],
    ['UTF-16 without a byte order mark', Buffer.from(text, 'utf16le')],
    ['UTF-16, big end first, without one', swapped(Buffer.from(text, 'utf16le'))],
  ])('is read from %s', (_encoding, bytes) => expect(decodeText(bytes)).toBe(text));

  it('may be empty, or one letter', () => {
    expect(decodeText(new Uint8Array())).toBe('');
    expect(decodeText(Buffer.from('a'))).toBe('a');
  });
});
