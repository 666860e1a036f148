import { expect, it } from 'vitest';
import {
  bodyDigest,
  encodeAccusation,
  RECEIPT_HEADER,
  receiptInHeader,
  signReceipt,
} from '../../../../src/audit/index.ts';
import { parseIdentity } from '../../../../src/membership/index.ts';
import { digits, eventually, Flock } from '../flock.ts';

it('a forged answer is proven after its version was replaced, and the checker was restarted', async () => {
  await using flock = await Flock.make();
  const [honest, forger] = [await flock.hatch('flock-0'), await flock.hatch('flock-1')];
  const model = digits({
    learning: { waitMilliseconds: 100 },
    versions: { everyAge: 100, minimumVoters: 1, keep: 1 },
    serving: { version: 'best', receipts: 'always' },
  });
  await flock.charter([honest.member, { ...forger.member, weight: 0 }], [model]);
  await flock.start(honest);
  const post = (path: string, body: string | Uint8Array<ArrayBuffer>) =>
    fetch(`${flock.birds.get('flock-0')!.running.url}${path}`, {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/json' },
    });
  const input = new TextEncoder().encode(JSON.stringify({ instances: [new Array(64).fill(1)] }));
  const signed = async () =>
    receiptInHeader((await post('/v1/models/digits:predict', input)).headers.get(RECEIPT_HEADER) ?? '')?.receipt;
  const right = await eventually('a signed answer', 90, signed);
  const served = new Set([right.version]);
  await eventually('two better versions', 90, async () => {
    served.add((await signed())?.version ?? right.version);
    return served.size > 2 || undefined;
  });
  await flock.stop('flock-0');
  await flock.start(honest);
  await eventually('an answer after the restart', 90, signed);

  const { peerId: validator, stakeKey } = forger.member;
  const receipt = signReceipt(
    { ...right, validator, stakeKey, output: bodyDigest('') },
    parseIdentity(forger.identity),
  );
  const accusation = Buffer.from(encodeAccusation({ v: 1, reason: 'ForgedAnswer', receipt, input })).toString('base64');
  const finding = async () => (await post('/v1/evidence', JSON.stringify({ accusation }))).text();
  await expect.poll(finding).toContain('proven');
});
