import { describe, expect, test } from 'vitest';
import { eventually } from './cluster.ts';
import { hireStranger, lineWith } from './hiring.ts';

describe('an owner who hires strangers', () => {
  const { follow, peerOf, depositOf, honestOutput } = hireStranger();

  test('sees the stranger give notice', async () => {
    await follow(lineWith(' leave '));
    await eventually('its notice', 60, async () => (await peerOf('work'))?.state === 'left');
    await eventually('the notice on the chain', 60, async () => (await depositOf('work')).state === 'Leaving');
    expect(await honestOutput()).toContain('notice');
  });
});
