import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { CID } from 'multiformats/cid';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CHALLENGES_PER_PERIOD } from '../../../../src/market/chain/index.ts';
import {
  BLOCK_PROTOCOL,
  decodeManifest,
  encodeManifest,
  manifestCid,
  RESULT_PROTOCOL,
} from '../../../../src/network/chunks/index.ts';
import { generateIdentity } from '../../../../src/network/membership/index.ts';
import { startBuyerNode } from '../../../../src/network/overlay/index.ts';
import { TOKEN } from '../../market/chain/anvil.ts';
import { Owners } from '../../network/overlay/joint/owners.ts';
import { eventually } from '../../validator/flock.ts';
import { aChainCharter, aCharterJob } from '../../validator/jobs/charters.ts';
import { type Market, startMarket } from './market.ts';

const page = await readFile(new URL('../../../../docs/market/results.md', import.meta.url), 'utf8');
const [PULL, PROVENANCE, KEEP, CHALLENGE, ...others] = page.match(/^murmur .*$/gm) as [string, string, string, string];

const opened = new AsyncDisposableStack();
let market: Market;
let [parent, result, newer]: CID[] = [];
const file = (...names: string[]): string => join(market.folder, ...names);
const operate = (call: string) =>
  eventually(`the call ${call}`, 20, async () => ((await market.operate()).includes(call) ? true : undefined));

beforeAll(async () => {
  market = await startMarket(opened);
  parent = await market.certified();
  result = await market.certified(parent);
  newer = await market.certified(result);
});
afterAll(() => opened.disposeAsync());

describe('the result of a job', () => {
  it('cannot be pulled before it is attested', async () => {
    expect(others).toEqual([]);
    expect(await market.murmur(PULL)).toMatchObject({ code: 1, err: expect.stringMatching(/no result yet|no job 1/) });
  });

  it('stays when its model and newer versions are deleted', async () => {
    const attested = await market.attestationOf(1, result!);
    await market.settle([attested, { ...attested, job: 2 }]);
    await market.charter({
      isPaused: true,
      isClosed: true,
      result: { version: attested.version, height: attested.height },
    });
    await eventually('the newer version is deleted', 30, async () =>
      (await market.block('a', newer!)) ? undefined : true,
    );
    expect(await market.attestationOf(1, result!)).toEqual(attested);
  });

  it('is pulled from the next endpoint if one is down, in all formats', async () => {
    expect(await market.murmur(PULL)).toMatchObject({ code: 0, out: expect.stringContaining(`version ${result}`) });
    for (const format of ['onnx', 'keras']) expect((await market.murmur(`${PULL} --format ${format}`)).code).toBe(0);
    expect(await readdir(file('job-1'))).toEqual(
      expect.arrayContaining(['certificate.cbor', 'model.json', 'model.keras', 'model.onnx', 'schema.json']),
    );
  });

  it('is all that its buyer gets, with the manifests of its parents', async () => {
    await using node = await startBuyerNode(market.buyerKey.key);
    const limits = { timeoutMs: 20_000, maxReplyBytes: 1e6 };
    const ask = (job: number, cid: CID) =>
      node.request(
        market.endpointOf(market.a),
        RESULT_PROTOCOL.id,
        RESULT_PROTOCOL.request.encode({ job, ...(cid && { cid }) }),
        limits,
      );
    expect(BLOCK_PROTOCOL.reply.decode(await ask(1, parent!))).toEqual(await market.block('a', parent!));
    await expect(ask(1, newer!)).rejects.toMatchObject({ code: 'not-here' });
    await expect(ask(2, result!)).rejects.toMatchObject({ code: 'not-allowed' });
  });

  it('is not pulled with another key, or from an address that is no host', async () => {
    await writeFile(file('other.key'), (await generateIdentity()).key, { mode: 0o600 });
    expect((await market.murmur(`${PULL} --identity other.key`)).err).toContain(
      `Only the peer id ${market.buyerKey.peerId}`,
    );
    expect(await market.murmur(`${PULL} --from example`)).toMatchObject({ code: 2 });
  });

  it('is refused from a validator that sends other bytes, and then taken from the next', async () => {
    await using owners = new Owners();
    let lies = 0;
    const liar = await owners.peer('x', 'exposed', (overlay) =>
      overlay.handle(RESULT_PROTOCOL.id, { maxRequestBytes: 256, timeoutMs: 20_000, isForBuyers: true }, async () =>
        BLOCK_PROTOCOL.reply.encode(Uint8Array.of(++lies)),
      ),
    );
    await owners.charter([liar], [], {}, aChainCharter({ work: [aCharterJob({ peerId: market.buyerKey.peerId })] }));
    const line = `${PULL} --out lied --from /ip4/127.0.0.1/tcp/${liar.jointPort}`;
    await eventually('the liar is asked', 30, async () => {
      const { code, err } = await market.murmur(line);
      expect(code).toBe(1);
      return err.includes('does not match the CID') || undefined;
    });
    expect((await market.murmur(`${line} --from ${market.endpointOf(market.a)}`)).code).toBe(0);
    expect((await market.murmur(PROVENANCE.replace('job-1', 'lied'))).code).toBe(0);
  });

  it('comes from a validator that had none of it', async () => {
    await market.flock.start(market.b);
    const line = `${PULL} --out from-b --from ${market.endpointOf(market.b)} -o json`;
    const pulled = await eventually(
      'b serves the result',
      30,
      async () => (await market.murmur(line)).out || undefined,
    );
    expect(Object.keys(JSON.parse(pulled).fetched)).toEqual([market.endpointOf(market.b)]);
    await market.flock.stop('b');
  });
});

describe('its provenance', () => {
  const verdictAfter = async (change: (folder: string) => Promise<void>) => {
    await rm(file('copy'), { recursive: true, force: true });
    await cp(file('job-1'), file('copy'), { recursive: true });
    await change(file('copy'));
    const { code, out } = await market.murmur('provenance copy --chain market.json -o json');
    const { verdict, problems } = JSON.parse(out);
    return [code, verdict, problems.join(' ')];
  };

  it('has the spec and the data of the job', async () => {
    const { code, out } = await market.murmur(PROVENANCE);
    expect(out).toMatch(
      /spec +[0-9a-f]{64}, what job 1 published\n +data +[0-9a-f]{64}, what job 1 named\n +parent +bafy/,
    );
    expect([code, out]).toEqual([0, expect.stringContaining('It does not prove')]);
  });

  it.each(['group1-shard1of1.bin', 'model.json', 'model.onnx', 'manifest.cbor'])(
    'fails if %s is changed',
    async (name) => {
      const flip = async (folder: string): Promise<void> => {
        const bytes = await readFile(join(folder, name));
        bytes[bytes.length - 9]! ^= 1;
        await writeFile(join(folder, name), bytes);
      };
      expect(await verdictAfter(flip)).toEqual([1, 'Changed', expect.stringContaining(name)]);
    },
  );

  it('fails for a version that no statement names', async () => {
    const replace = async (folder: string): Promise<void> => {
      const manifest = decodeManifest(await readFile(join(folder, 'manifest.cbor')));
      const block = encodeManifest({ ...manifest, age: manifest.age + 1 });
      const notes = { model: { name: 'digits' }, version: { cid: String(manifestCid(block)) } };
      await writeFile(join(folder, 'manifest.cbor'), block);
      await writeFile(join(folder, 'murmuration.json'), JSON.stringify(notes));
      for (const name of ['model.json', 'model.onnx', 'model.keras']) await rm(join(folder, name));
    };
    expect(await verdictAfter(replace)).toEqual([1, 'NotAttested', expect.stringContaining('No statement')]);
  });

  it('fails for a job that published another spec', async () => {
    const claim = async (folder: string): Promise<void> => {
      const notes = JSON.parse(await readFile(join(folder, 'murmuration.json'), 'utf8'));
      await writeFile(join(folder, 'murmuration.json'), JSON.stringify({ ...notes, job: { id: 2 } }));
    };
    expect(await verdictAfter(claim)).toEqual([
      1,
      'Contradicted',
      'The version has another spec than job 2 published.',
    ]);
  });
});

describe('its storage', () => {
  const owed = async (account: `0x${string}`) =>
    (await market.chain.view({ accounts: [account] })).owed.find(
      (one) => one.contract === 'storage' && one.account === account,
    )?.amount;

  it('is held by the validator, which answers a challenge', async () => {
    expect(await market.murmur(KEEP)).toMatchObject({ code: 0, out: expect.stringContaining('offers 5') });
    await market.finalize();
    await operate('hold');
    expect(await market.murmur(CHALLENGE)).toMatchObject({ code: 0, out: expect.stringContaining('must send piece') });
    await market.finalize();
    await operate('answer');
    expect(await owed(market.owner.address)).toBe(TOKEN / 10n);
  });

  it('is challenged no more than four times within a period', async () => {
    for (let made = 1; made < CHALLENGES_PER_PERIOD; made++) {
      expect((await market.murmur(CHALLENGE)).code).toBe(0);
      await market.finalize();
      await operate('answer');
    }
    expect(await market.murmur(CHALLENGE)).toMatchObject({ code: 1, err: expect.stringContaining('after one period') });
  });

  it('is paid at its end, with the bond', async () => {
    expect((await market.murmur(KEEP.replace('keep 1', 'keep 2').replace('30', '1 --holders 2'))).code).toBe(0);
    await market.finalize();
    await operate('hold');
    await market.skipPeriods(8);
    await operate('finish');
    expect(await owed(market.owner.address)).toBe((4n * TOKEN) / 10n + 5n * TOKEN + TOKEN);
  });

  it('costs the buyer nothing for a place that stayed vacant', async () => {
    const { token } = await market.chain.balances(market.buyer.address);
    expect((await market.murmur('job keep 2 --chain market.json --wallet buyer.json')).out).toContain('has kept it');
    expect((await market.chain.balances(market.buyer.address)).token).toBe(token + 5n * TOKEN);
  });

  it('costs the bond if the chunks are lost', async () => {
    const { chunks } = decodeManifest((await market.block('a', result!))!);
    const store = join(market.a.folder, 'state', 'chunks');
    await market.flock.stop('a');
    for (const name of await readdir(store, { recursive: true }))
      if (name.includes(String(chunks[0]))) await rm(join(store, name));
    await market.flock.start(market.a);
    const { token } = await market.chain.balances(market.buyer.address);
    expect((await market.murmur(CHALLENGE)).code).toBe(0);
    await market.finalize();
    await eventually('the validator says that it lacks the result', 60, async () => {
      expect(await market.operate()).toEqual([]);
      return market.refusals.find((why) => why.includes('lacks blocks'));
    });
    expect(await market.murmur(`${CHALLENGE} --wait`, () => market.skipPeriods(2))).toMatchObject({
      code: 1,
      out: expect.stringContaining('has not sent piece'),
    });
    expect((await market.chain.balances(market.buyer.address)).token).toBe(token + 5n * TOKEN + TOKEN / 2n);
  });
});
