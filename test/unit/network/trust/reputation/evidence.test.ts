import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  decodeEvidence,
  EvidenceStore,
  encodeEvidence,
  evidenceId,
  evidenceOf,
  readEvidence,
  showEvidence,
  verifyEvidence,
  votingSetOf,
} from '../../../../../src/network/trust/index.ts';
import { folder, key, setVote, versionCid, vote } from '../fixtures.ts';

const one = vote(key(1));
const other = vote(key(1), { version: versionCid(2) });

describe('evidence', () => {
  it('is valid after encoding, in whatever order the votes were seen', () => {
    const evidence = evidenceOf(one, other)!;
    expect(evidenceOf(other, one)).toEqual(evidence);
    expect(decodeEvidence(encodeEvidence(evidence))).toEqual(evidence);
    expect(verifyEvidence(evidence)).toBe(true);
  });

  it.each([
    ['the same vote twice', one],
    ["two keys' votes", vote(key(2), { version: versionCid(2) })],
    ['votes for two ages', vote(key(1), { version: versionCid(2), age: 200 })],
    ['votes for two models', vote(key(1), { version: versionCid(2), model: 'x' })],
    ['a vote that is not signed', { ...other, signature: new Uint8Array(64) }],
  ])('cannot be made from %s', (_what, second) => {
    expect(evidenceOf(one, second)).toBeUndefined();
  });

  it('is made from votes in both formats and for any voting sets, in a format that old releases do not take for theirs', () => {
    const [first, second] = [[key(1)], [key(1), key(2)]].map(
      (keys) => votingSetOf(keys.map(({ publicKey }) => ({ stakeKey: publicKey, weight: 1 })))!,
    );
    const version = versionCid(2);
    const mixed = evidenceOf(one, setVote(key(1), first!, { version }))!;
    const sets = evidenceOf(setVote(key(1), first!), setVote(key(1), second!, { version }))!;
    expect([evidenceOf(one, other)!.v, mixed.v, sets.v]).toEqual([1, 2, 2]);
    for (const evidence of [mixed, sets]) {
      expect(decodeEvidence(encodeEvidence(evidence))).toEqual(evidence);
      expect(readEvidence(JSON.parse(JSON.stringify(showEvidence(evidence))))).toEqual(evidence);
    }
    expect(evidenceOf(setVote(key(1), first!), setVote(key(1), second!))).toBeUndefined();
  });

  it('has one id for each double vote', () => {
    const third = vote(key(1), { version: versionCid(3) });
    expect(evidenceId(evidenceOf(one, third)!)).toBe(evidenceId(evidenceOf(one, other)!));
  });

  it('is stored once, also after restarts, and incomplete files are ignored', async () => {
    const dir = await folder();
    const store = await EvidenceStore.open(dir);
    const evidence = evidenceOf(one, other)!;
    expect(await store.add(evidence)).toBe(true);
    expect(await store.add(evidence)).toBe(false);
    await writeFile(join(dir, 'torn.evidence'), encodeEvidence(evidence).subarray(0, 50));
    const again = await EvidenceStore.open(dir);
    expect(again.list()).toEqual([evidence]);
    await expect(again.add({ v: 1, a: one, b: one })).rejects.toThrow(/do not contradict/);
  });
});
