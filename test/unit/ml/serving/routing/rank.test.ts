import { describe, expect, it } from 'vitest';
import { conversationOf } from '../../../../../src/ml/serving/routing/conversation.ts';
import { type Candidate, rank } from '../../../../../src/ml/serving/routing/rank.ts';

const offer = (peer: string, load: Partial<Candidate['load']> = {}): Candidate => ({
  peer,
  serves: 'base',
  load: { isLoaded: true, open: 0, isFull: false, ...load },
});
const order = (candidates: readonly Candidate[], conversation?: string, self = 'a') =>
  rank(candidates, { self, conversation, random: Math.random }).map(({ peer }) => peer);

describe('the order of validators', () => {
  it('follows their cost', () => {
    const candidates = [
      offer('a', { open: 3 }),
      offer('neighbour'),
      offer('unloaded', { isLoaded: false }),
      offer('overloaded', { open: 4 }),
      offer('full', { isFull: true }),
      { peer: 'earlier release', serves: 'base' },
      { peer: 'no report' },
    ];
    expect(order(candidates.toReversed())).toEqual(candidates.map(({ peer }) => peer));
  });

  it('spreads conversations, and moves only those that a new validator takes', () => {
    const homes = (peers: string) =>
      Array.from(
        { length: 300 },
        (_, n) =>
          order(
            [...peers].map((peer) => offer(peer)),
            `${n}`,
            peers[0],
          )[0],
      );
    const [before, after] = [homes('ab'), homes('cba')];
    expect(new Set(after.filter((home, n) => home !== before[n]))).toEqual(new Set('c'));
    for (const peer of 'abc') expect(after.filter((home) => home === peer).length).toBeGreaterThan(75);
  });
});

describe('the key of a conversation', () => {
  const keyOf = (body: object) => conversationOf({ body: JSON.stringify(body) });
  const chat = (...texts: unknown[]) => ({
    messages: texts.map((content, at) => ({ role: at === 0 ? 'system' : at % 2 ? 'user' : 'assistant', content })),
  });
  const document = 'word '.repeat(200);

  it.each([
    ['a later turn', chat('Be brief.', 'Hi'), chat('Be brief.', [{ type: 'text', text: 'Hi' }], 'Hello', 'Why?')],
    ['another question about a document', { prompt: `${document}Who?` }, { prompt: `${document}Why?` }],
    ['one prompt_cache_key', { prompt: 'a', prompt_cache_key: 'k' }, { prompt: 'b', prompt_cache_key: 'k' }],
  ])('is the same for %s', (_what, one, other) => expect(keyOf(one)).toBe(keyOf(other)));

  it.each([
    ['two users of a long system prompt', chat(document, 'Hi'), chat(document, 'Ho')],
    ['two salts', { prompt: 'a', cache_salt: '1' }, { prompt: 'a', cache_salt: '2' }],
    ['other tokens', { prompt: [[1, 2]] }, { prompt: [[1, 3]] }],
  ])('differs for %s', (_what, one, other) => expect(keyOf(one)).not.toBe(keyOf(other)));

  it.each(['{', '{"messages": [null, 1]}', `{"prompt": ${'['.repeat(20_000)}${']'.repeat(20_000)}}`])(
    'is empty for a wrong body (%#)',
    (body) => expect(conversationOf({ body })).toBe(keyOf({})),
  );
});
