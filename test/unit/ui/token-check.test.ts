import { beforeEach, expect, it } from 'vitest';
import { TokenCheck } from '../../../src/ui/token-check.ts';

const here = { peer: 'here' };
const there = { peer: 'there' };

let now: number;
let asked: string[];
let tokens: TokenCheck;
beforeEach(() => {
  now = 0;
  asked = [];
  tokens = new TokenCheck({
    now: () => now,
    ask: async (token) => {
      asked.push(token);
      return token.startsWith('good');
    },
  });
});

it('asks the API server about a wrong token once a minute', async () => {
  for (let turn = 0; turn < 3; turn += 1) expect(await tokens.check('wrong', 'a', here)).toBe('refused');
  expect(asked).toEqual(['wrong']);
  now = 60_000;
  await tokens.check('wrong', 'a', here);
  expect(asked).toHaveLength(2);
});

it('asks about few wrong tokens of one address, also if they come at the same time', async () => {
  const many = Array.from({ length: 50 }, (_, index) => tokens.check(`wrong-${index}`, 'a', there));
  const answers = await Promise.all(many);
  expect(answers.filter((answer) => answer === 'busy')).toHaveLength(29);
  expect(asked).toHaveLength(21);
  expect(await tokens.check('good', 'a', there)).toBe('busy');
  expect(await tokens.check('good', 'a', here)).toBe('accepted');
});

it('does not count good tokens', async () => {
  for (let turn = 0; turn < 50; turn += 1) expect(await tokens.check(`good-${turn}`, 'a', here)).toBe('accepted');
  const many = Array.from({ length: 50 }, (_, index) => tokens.check(`good-${index}`, 'a', here));
  expect(new Set(await Promise.all(many))).toEqual(new Set(['accepted']));
});

it('sends nothing to the API server that cannot be a token', async () => {
  for (const text of ['', 'a b', 'ä', 'a\0', 'a\nHost: x', 'a'.repeat(13_000)]) {
    expect(await tokens.check(text, 'a', here)).toBe('refused');
  }
  expect(asked).toEqual([]);
});

it('asks the API server about tokens with any visible character, such as those of Rancher', async () => {
  for (const token of ['good-u-abc:x7k2', 'good=a', 'good|a'])
    expect(await tokens.check(token, 'a', here)).toBe('accepted');
});

it('checks one token a second beyond the limit, so that a shared address is not locked', async () => {
  for (let turn = 0; turn < 20; turn += 1) await tokens.check(`wrong-${turn}`, 'a', there);
  expect(await tokens.check('good', 'a', there)).toBe('accepted');
  now = 999;
  expect(await tokens.check('good', 'a', there)).toBe('busy');
  now = 1000;
  expect(await tokens.check('good', 'a', there)).toBe('accepted');
});

it('limits a peer that makes up addresses of clients, and does not blame these clients', async () => {
  for (let turn = 0; turn < 400; turn += 1) {
    await tokens.check(`wrong-${turn}`, 'a', { ...there, forwardedFor: `client-${turn % 40}` });
    await tokens.check(`other-${turn}`, 'a', { ...there, forwardedFor: 'client-0' });
  }
  expect(asked).toHaveLength(300);
  expect(await tokens.check('good', 'a', { ...here, forwardedFor: 'client-0' })).toBe('accepted');
});

it('limits all peers together', async () => {
  for (let turn = 0; turn < 1100; turn += 1) await tokens.check(`wrong-${turn}`, 'a', { peer: `peer-${turn}` });
  expect(asked).toHaveLength(1001);
});
