import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { type PackedUpload, packUpload } from '../../../../src/client/upload/pack.ts';
import { transfer, UploadRefusedError } from '../../../../src/client/upload/transfer.ts';
import { BLOCK_PROTOCOL, DATA_PROTOCOL } from '../../../../src/network/chunks/index.ts';
import { decodeSignedCharter, memoryCharterStore } from '../../../../src/network/membership/index.ts';
import { createOverlay } from '../../../../src/network/overlay/index.ts';
import { silent } from '../fixtures.ts';
import { type Bird, digits, eventually, Flock, NETWORK } from '../flock.ts';
import { packed, signal } from './holder.ts';

const upload = await packUpload(path.join(import.meta.dirname, '../../../../data/digits.csv.gz'), { signal });
const blocks = [upload.cid, ...upload.manifest.files[0]!.chunks];

const modelOf = ({ source }: PackedUpload) =>
  digits({ data: { source: { upload: source }, scale: '16' }, versions: { everyAge: 20, minimumVoters: 1 } });

const send = ({ running }: Bird) =>
  eventually('a charter that names the upload', 30, async () => {
    try {
      await transfer(upload, { origin: running.blocksUrl, parallel: 1, onSent: () => undefined, signal });
      return true;
    } catch (error) {
      if (error instanceof UploadRefusedError && error.status === 409) return undefined;
      throw error;
    }
  });

const learns = (flock: Flock, name: string) =>
  eventually(`${name} to learn`, 60, async () => (await flock.status(name)).models[0]?.age > 0 || undefined);

const gatewayAnswers = ({ running }: Bird) =>
  Promise.all(blocks.map(async (cid) => (await fetch(`${running.blocksUrl}/ipfs/${cid}?format=raw`)).status));

test('data that one validator was sent reach a later one, but neither a user nor the gateway', async () => {
  await using flock = await Flock.make();
  await using opened = new AsyncDisposableStack();
  const [first, late, ann] = [await flock.hatch('first'), await flock.hatch('late'), await flock.hatch('ann')];
  const member = { ...ann.member, role: 'user', weight: 0, stakeKey: '', addresses: [] } as const;
  await flock.charter([first.member, late.member, member], [modelOf(upload)]);
  const holder = await flock.start(first);
  await send(holder);
  await flock.start(late);
  await learns(flock, 'late');

  expect(await gatewayAnswers(holder)).toEqual([404, 404]);
  const { authority } = flock;
  const user = await createOverlay({
    network: NETWORK,
    authority,
    identity: ann.identity,
    listen: [],
    charters: memoryCharterStore(),
    log: silent,
  });
  opened.defer(() => user.stop());
  await user.start();
  await user.adopt(decodeSignedCharter(await readFile(flock.charterFile)));
  const { peerId } = first.member;
  await eventually('a connection', 30, async () => user.peers().find((peer) => peer === peerId));
  for (const cid of blocks) {
    const ask = (protocol: string) =>
      user.request(peerId, protocol, BLOCK_PROTOCOL.request.encode(cid), { timeoutMs: 30_000, maxReplyBytes: 2 ** 21 });
    await expect(ask(DATA_PROTOCOL.id)).rejects.toThrow(/only validators of this owner/);
    expect(BLOCK_PROTOCOL.reply.decode(await ask(BLOCK_PROTOCOL.id))).toBeUndefined();
  }
});

test('a Model answers while its next export has not arrived', async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('a');
  await flock.charter([bird.member], [modelOf(upload)]);
  const started = await flock.start(bird);
  await send(started);
  await eventually('a version', 60, async () => (await flock.status('a')).models[0]?.certified);
  await flock.charter([bird.member], [{ ...modelOf(await packed('a')), generation: 2 }]);
  await eventually(
    'the wait for data',
    30,
    async () => JSON.stringify(await flock.status('a')).includes('rows.csv') || undefined,
  );
  const reply = await fetch(`${started.running.url}/v1/models/digits:predict`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ instances: [new Array(64).fill(0)] }),
  });
  expect(await reply.json()).toHaveProperty('predictions');
});
