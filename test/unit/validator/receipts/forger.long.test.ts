import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import {
  bodyDigest,
  decodeAccusation,
  encodeAccusation,
  type ForgedAnswer,
  RECEIPT_HEADER,
  type Receipt,
  receiptHeaderOf,
  receiptInHeader,
  signReceipt,
} from '../../../../src/network/audit/index.ts';
import { generateIdentity, parseIdentity } from '../../../../src/network/membership/index.ts';
import { FakeCluster } from '../../cli/pull/fake-cluster.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { eagerCheckerWorld, forgerWorld } from '../forger.ts';

const model = digits({
  // Training pauses after the first versions, since it would only take time from the tests.
  learning: { waitMilliseconds: 50, target: { value: '0.3' }, stopAtTarget: true },
  versions: { everyAge: 100, minimumVoters: 2, keep: 100 },
  serving: { version: 'best', receipts: 'always' },
});
const checks = Promise.withResolvers<void>();
let isForging = false;
let flock: Flock;
let cluster: FakeCluster;
let version: string;

const predict = (...flags: string[]) =>
  cluster.murmur('predict', 'digits', '--file', 'row.json', '--version', version, ...flags);

beforeAll(async () => {
  flock = await Flock.make();
  const [forger, honest] = [await flock.hatch('flock-0'), await flock.hatch('flock-1')];
  const members = [forger.member, honest.member];
  const holders = members.map(({ peerId }) => peerId);
  await flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);
  await Promise.all([
    flock.start(
      forger,
      forgerWorld(() => isForging),
    ),
    flock.start(honest, eagerCheckerWorld(200, checks.promise)),
  ]);
  cluster = await FakeCluster.start({
    pods: () => new Map([...flock.birds].map(([name, { running }]) => [name, running])),
    models: () => [model],
    charter: flock.charterFile,
    authority: flock.authority,
  });
  await writeFile(join(cluster.folder, 'row.json'), JSON.stringify([Array.from({ length: 64 }, (_, i) => i % 17)]));
  version = await eventually(
    'a certified version',
    90,
    async () => (await flock.status('flock-0')).models[0]?.certified?.cid,
  );
  // On a busy machine, the first load can take longer than a request waits.
  for (const { running } of flock.birds.values()) {
    await eventually('the version to be loaded', 60, async () => {
      return (await fetch(`${running.url}/v1/models/digits/metadata`)).ok || undefined;
    });
  }
});

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  await flock?.[Symbol.asyncDispose]();
});

beforeEach(() => {
  isForging = false;
  cluster.meddleHeaders = (headers) => headers;
});

describe('murmur predict --verify', () => {
  it('accepts an honest answer, whose receipt frames nobody with another input, version or verb', async () => {
    const end = await predict('--save-receipts', 'receipts', '-o', 'json');
    expect(end).toMatchObject({ code: 0 });
    const { verified } = JSON.parse(end.out);
    expect(verified).toMatchObject({ signers: ['flock-0'], receipts: 1 });
    const saved = decodeAccusation(await readFile(join(cluster.folder, verified.files[0]))) as ForgedAnswer;
    const other = new TextEncoder().encode(JSON.stringify({ instances: [new Array(64).fill(0)] }));
    const frames: [Partial<Receipt>, Uint8Array][] = [
      [{}, other],
      [{ input: bodyDigest(other) }, other],
      [{ version: `bafyrei${'a'.repeat(52)}` }, saved.input],
      [{ verb: 'embeddings' }, saved.input],
    ];
    for (const [change, input] of frames) {
      const receipt = { ...saved.receipt, receipt: { ...saved.receipt.receipt, ...change } };
      await writeFile(join(cluster.folder, 'framed.cbor'), encodeAccusation({ ...saved, receipt, input }));
      const verdict = await cluster.murmur('evidence', 'verify', 'framed.cbor');
      expect(verdict).toMatchObject({ code: 1, err: expect.stringMatching(/proves nothing: .*not signed/) });
    }
  });

  it('rejects answers without a receipt', async () => {
    cluster.meddleHeaders = ({ [RECEIPT_HEADER]: _, ...headers }) => headers;
    expect(await predict('--verify')).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringContaining('has no receipt'),
    });
  });

  it('rejects a signer that is not in the charter', async () => {
    const stranger = parseIdentity((await generateIdentity()).key);
    cluster.meddleHeaders = (headers) => {
      const { receipt } = receiptInHeader(String(headers[RECEIPT_HEADER])) ?? {};
      if (receipt === undefined) return headers;
      const signed = signReceipt({ ...receipt, validator: stranger.peerId }, stranger);
      return { ...headers, [RECEIPT_HEADER]: receiptHeaderOf(signed) };
    };
    expect(await predict('--verify')).toMatchObject({ code: 1, err: expect.stringContaining('not in the charter') });
  });

  it('writes evidence of a forged answer, which is checked against a pulled folder', async () => {
    isForging = true;
    const end = await predict('--verify');
    expect(end).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringContaining('Validator flock-0 has signed an answer'),
    });
    const [, file = ''] = /murmur evidence verify (\S+)/.exec(end.err) ?? [];
    const written = decodeAccusation(await readFile(join(cluster.folder, file))) as ForgedAnswer;
    expect(written.receipt.receipt.validator).toBe(flock.birds.get('flock-0')!.member.peerId);
    expect((await cluster.murmur('pull', 'digits', '--version', version)).code).toBe(0);
    const verdict = await cluster.murmur('evidence', 'verify', file, '--pulled', 'digits');
    expect(verdict).toMatchObject({ code: 0, out: expect.stringContaining('forged answer') });
  });
});

it('a validator finds right answers right, and convicts its neighbour once that forges', async () => {
  const { url } = flock.birds.get('flock-1')!.running;
  const sees = (path: string, text: string) => async () =>
    (await (await fetch(`${url}${path}`)).text()).includes(text) || undefined;
  checks.resolve();
  await eventually('a check', 60, sees('/metrics', 'murmuration_answer_checks_total{model="digits",outcome="right"}'));
  expect(await sees('/v1/evidence', 'ForgedAnswer')()).toBeUndefined();
  isForging = true;
  await eventually('the conviction', 60, sees('/v1/evidence', 'ForgedAnswer'));
});
