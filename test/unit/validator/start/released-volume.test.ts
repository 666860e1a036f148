import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fileCharterStore, openCharter } from '../../../../src/network/membership/index.ts';
import {
  DoubleVoteError,
  EvidenceStore,
  ProtectionStore,
  verifyCertificate,
} from '../../../../src/network/trust/index.ts';
import { CertificateStore } from '../../../../src/validator/volume/certificates.ts';

const [network, model] = ['birds/default', '5d0c2c8e-7a52-4f0e-9c52-0d9a4f6f5b11'];
const authority = '12D3KooWKhonKf2pen9vpaJBtZ6EmB3UQQYmnAwnZ7zKRazmBTng';

// The folder volume-0.1.0 was written by the classes of release 0.1.0.
describe('a volume of release 0.1.0', () => {
  let volume = '';
  beforeAll(async () => {
    volume = await mkdtemp(join(tmpdir(), 'murmuration-volume-'));
    await cp(join(import.meta.dirname, 'volume-0.1.0'), volume, { recursive: true });
  });
  afterAll(() => rm(volume, { recursive: true }));

  const openStoredCharter = async () => {
    const stored = await fileCharterStore(join(volume, 'validator/charter.bin')).load();
    return openCharter(stored!, { authority, network });
  };

  it('has a charter with members and models', async () => {
    const { seq, members, models, placements } = await openStoredCharter();
    expect(seq).toBe(7);
    expect(members.map(({ name, weight }) => [name, weight])).toEqual([0, 1, 2, 3].map((n) => [`flock-${n}`, 1]));
    expect(models).toMatchObject([{ uid: model, certified: { age: 2000 } }]);
    expect(placements).toHaveLength(1);
  });

  it('has a certificate that is valid for the members of its charter', async () => {
    const store = await CertificateStore.open(join(volume, 'validator/certificates'), (file) => {
      throw new Error(`${file} cannot be read`);
    });
    const [certificate] = store.list(model);
    const { members } = await openStoredCharter();
    expect(certificate?.age).toBe(2500);
    expect(verifyCertificate(certificate!, members, { quorum: '2/3', minimumVoters: 3 })).toEqual({ ok: true });
  });

  it('has evidence of a double vote', async () => {
    const store = await EvidenceStore.open(join(volume, 'validator/evidence'));
    const { members } = await openStoredCharter();
    expect(members.map(({ stakeKey }) => store.has(stakeKey))).toEqual([false, false, false, true]);
  });

  it('has a signing record that prevents double votes', async () => {
    const { members } = await openStoredCharter();
    const store = await ProtectionStore.open(join(volume, 'protection'), members[0]!.stakeKey);
    const { version } = store.history().findLast((vote) => vote.network === network && vote.model === model)!;
    const vote = (age: number, of: string) => store.protect({ network, model, age, version: of }, () => 'signed');
    await expect(vote(2500, version)).resolves.toBe('signed');
    await expect(vote(2500, members[0]!.stakeKey)).rejects.toThrow(DoubleVoteError);
    await expect(vote(2400, version)).rejects.toThrow(DoubleVoteError);
  });
});
