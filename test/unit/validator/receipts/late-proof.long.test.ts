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
    learning: { waitMilliseconds: 100, audit: {} },
    versions: { everyAge: 200, minimumVoters: 1, keep: 1 },
    serving: { version: 'latest' },
  });
  await flock.charter([honest.member], [model]);
  await flock.start(honest);
  const post = (path: string, body: string | Uint8Array<ArrayBuffer>) =>
    fetch(`${flock.birds.get('flock-0')!.running.url}${path}`, {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/json', [RECEIPT_HEADER]: 'required' },
    });
  const input = new TextEncoder().encode(JSON.stringify({ instances: [new Array(64).fill(1)] }));
  const predict = (age: number) => post(`/v1/models/digits/versions/${age}:predict`, input);
  const newest = async (): Promise<number> => (await flock.status('flock-0')).models[0]?.certified?.age ?? 0;
  const signed = async () => {
    const age = await newest();
    const right = receiptInHeader((await predict(age)).headers.get(RECEIPT_HEADER) ?? '')?.receipt;
    return right && { age, right };
  };
  const { age, right } = await eventually('a signed answer', 90, signed);
  await eventually('its version to be replaced', 90, async () => (await predict(age)).status === 404 || undefined);
  await flock.stop('flock-0');
  await flock.charter([honest.member, forger.member], [model]);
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
