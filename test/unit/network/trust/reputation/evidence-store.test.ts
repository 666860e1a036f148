import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  type Evidence,
  EvidenceInbox,
  EvidenceStore,
  encodeEvidence,
  evidenceId,
  evidenceOf,
  readEvidence,
  showEvidence,
} from '../../../../../src/network/trust/index.ts';
import { folder, key, versionCid, vote } from '../fixtures.ts';

const doubleVote = (index: number, age = 100): Evidence =>
  evidenceOf(vote(key(index), { age }), vote(key(index), { age, version: versionCid(2) }))!;

describe('the store of evidence', () => {
  it('keeps a few double votes of one key only, so that it has room for other keys', async () => {
    const dir = await folder();
    const store = await EvidenceStore.open(dir);
    const added: boolean[] = [];
    for (let age = 1; age <= 5; age++) added.push(await store.add(doubleVote(1, age)));
    expect(added).toEqual([true, true, true, false, false]);
    expect(await store.add(doubleVote(2))).toBe(true);
    expect((await readdir(dir)).length).toBe(4);
  });

  it('makes room for a new key where an earlier release has filled it with one', async () => {
    const dir = await folder();
    const maxKept = 20;
    const old = Array.from({ length: maxKept }, (_, at) => doubleVote(1, at + 1));
    for (const evidence of old)
      await writeFile(join(dir, `${evidenceId(evidence)}.evidence`), encodeEvidence(evidence));
    const store = await EvidenceStore.open(dir, { maxKept });
    let told = 0;
    store.onAdded(() => {
      told += 1;
    });
    expect(await store.add(doubleVote(2))).toBe(true);
    expect(told).toBe(1);
    const again = await EvidenceStore.open(dir, { maxKept });
    expect([again.has(key(1).publicKey), again.has(key(2).publicKey), again.has(key(3).publicKey)]).toEqual([
      true,
      true,
      false,
    ]);
    expect(again.list()).toHaveLength(maxKept);
  });
});

describe('evidence that peers report', () => {
  it('is verified once, and refused if it proves nothing', () => {
    const inbox = new EvidenceInbox();
    const bytes = encodeEvidence(doubleVote(1));
    expect(inbox.take(bytes)).toEqual(doubleVote(1));
    expect(inbox.take(bytes)).toBe('seen');
    expect(inbox.take(encodeEvidence({ v: 1, a: vote(key(1)), b: vote(key(1)) }))).toBe('malformed');
    expect(inbox.take(Uint8Array.of(1, 2, 3))).toBe('malformed');
    inbox.reset();
    expect(inbox.take(bytes)).toEqual(doubleVote(1));
  });
});

describe('evidence as JSON', () => {
  const shown = () => JSON.parse(JSON.stringify(showEvidence(doubleVote(1))));

  it('has all that is needed to verify it', () => {
    expect(readEvidence(shown())).toEqual(doubleVote(1));
    expect(readEvidence({ ...shown(), kind: 'Evidence' })).toEqual(doubleVote(1));
  });

  it.each([
    ['no object', 7, 'value'],
    ['one vote', { ...shown(), votes: shown().votes.slice(1) }, 'votes'],
    ['the same vote twice', { ...shown(), votes: [shown().votes[0], shown().votes[0]] }, 'do not contradict'],
    [
      'a changed vote',
      { ...shown(), votes: [{ ...shown().votes[0], vote: { ...shown().votes[0].vote, age: 7 } }, shown().votes[1]] },
      'do not contradict',
    ],
    ['a vote without a field', { ...shown(), votes: [{ ...shown().votes[0], vote: {} }, shown().votes[1]] }, 'votes.0'],
  ])('is refused with %s', (_what, json, why) => {
    expect(() => readEvidence(json)).toThrow(why);
  });
});
