// A job on a real chain, trained by a real validator. The test takes the place of the operator and of the votes on statements.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CID } from 'multiformats/cid';
import { pino } from 'pino';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { run } from '../../../../src/cli/run.ts';
import {
  type Attestation,
  addressOfKey,
  encryptKeystore,
  modelDigest,
  ZERO_HASH,
} from '../../../../src/market/chain/index.ts';
import {
  checkedChunks,
  decodeManifest,
  digestOfVersion,
  parseBlockCid,
  pieceRootOf,
} from '../../../../src/network/chunks/index.ts';
import { encodeJobSpec, vetJobSpec } from '../../../../src/network/joint/index.ts';
import {
  type CharterJob,
  decodeSignedCharter,
  generateIdentity,
  memoryCharterStore,
} from '../../../../src/network/membership/index.ts';
import { createOverlay, jointAddress } from '../../../../src/network/overlay/index.ts';
import { StakeKey } from '../../../../src/network/trust/index.ts';
import { StorageCalls } from '../../../../src/operator/chain/storage/calls.ts';
import { deployForTest, TOKEN } from '../../market/chain/anvil.ts';
import { memberOf } from '../../network/overlay/fleet.ts';
import { digits, eventually, Flock } from '../../validator/flock.ts';
import { aChainCharter, aCharterJob } from '../../validator/jobs/charters.ts';
import { fakeIo } from '../fake-io.ts';

const SPEC = {
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16' },
  learning: { waitMilliseconds: 20, localSteps: 2 },
  versions: { everyAge: 100, minimumVoters: 1 },
  shards: { chunkBytes: 16_384 },
};
const log = pino({ level: process.env.LOG_LEVEL ?? 'silent' });

export type Market = Awaited<ReturnType<typeof startMarket>>;

/** Job 1 has the spec that validator `a` trains. Job 2 has another one. Validator `b` is not started. */
export async function startMarket(opened: AsyncDisposableStack) {
  const flock = opened.use(await Flock.make());
  const folder = await mkdtemp(join(tmpdir(), 'results-'));
  opened.defer(() => rm(folder, { recursive: true, force: true }));
  const [a, b] = [await flock.hatch('a'), await flock.hatch('b')];
  const [buyerKey, operatorKey] = [await generateIdentity(), await generateIdentity()];
  const stakeKey = new StakeKey(new Uint8Array(await readFile(join(a.folder, 'stake.key'))));
  const key = addressOfKey(stakeKey.publicKey);
  const spec = encodeJobSpec(SPEC, 'digits');
  const vetted = vetJobSpec(spec, undefined, 'audits');
  if ('problems' in vetted) throw new Error(vetted.problems.join(' '));
  const model = {
    ...digits(),
    spec: TrainingSpec.parse({ ...vetted.spec, versions: { ...SPEC.versions, keep: 100 } }),
  };
  const observer = { ...memberOf('operator', operatorKey.peerId, []), role: 'observer' } as const;
  const charter = (job: Partial<CharterJob>) => {
    const work = [buyerKey.peerId, 'another buyer'].map((peerId, n) =>
      aCharterJob({ id: n + 1, model: model.uid, peerId, ...job }),
    );
    const members = job.isClosed ? [a.member, b.member, observer] : [a.member, observer];
    // A validator that is alone would not train for a job, since nobody audits it.
    flock.chain = aChainCharter({ work: job.isClosed ? work : [] });
    return flock.charter(members, job.isClosed ? [] : [model]);
  };
  await charter({});
  await flock.start(a);

  const chain = await deployForTest({ founders: [stakeKey], network: aChainCharter({}).network });
  opened.defer(() => chain.stop());
  await chain.deposit(stakeKey);
  await chain.skipPeriods(1);
  const buyer = await chain.account();
  const terms = { pay: 'audits', work: 1000, periods: 1, firstPrice: 8n, maxPrice: 8n } as const;
  for (const [n, bytes] of [spec, encodeJobSpec({ ...SPEC, learning: { ...SPEC.learning, batchSize: 7 } })].entries()) {
    const order = {
      salt: `0x${String(n).repeat(64)}`,
      terms,
      maxFee: 0,
      funds: TOKEN,
      peerId: buyerKey.peerId,
    } as const;
    await buyer.sender.sendAndWait({ do: 'submit', ...order, spec: bytes });
  }
  const endpointOf = ({ member }: typeof a): string => `${jointAddress(member.addresses[0]!)}/p2p/${member.peerId}`;
  await writeFile(
    join(folder, 'market.json'),
    JSON.stringify({ ...chain.deployment, endpoints: [b, a].map(endpointOf) }),
  );
  await writeFile(
    join(folder, 'buyer.json'),
    await encryptKeystore(buyer.secret, 'a password', { key: 'wallet', cost: 1024 }),
  );
  await writeFile(join(folder, 'password'), 'a password', { mode: 0o600 });
  await writeFile(join(folder, 'buyer.key'), buyerKey.key, { mode: 0o600 });

  const block = async (name: string, cid: CID): Promise<Uint8Array | undefined> => {
    const answer = await fetch(`${flock.birds.get(name)!.running.blocksUrl}/ipfs/${cid}?format=raw`);
    return answer.ok ? new Uint8Array(await answer.arrayBuffer()) : undefined;
  };
  const operator = createOverlay({
    ...{ network: 'test/default', identity: operatorKey.key, authority: flock.authority, listen: [], log },
    charters: memoryCharterStore(decodeSignedCharter(await readFile(flock.charterFile))),
  });
  await operator.start();
  opened.defer(() => operator.stop());
  const refusals: string[] = [];
  const storage = new StorageCalls(({ peerId }, ...request) =>
    operator.request(peerId, ...request).catch((error: Error) => {
      refusals.push(error.message);
      throw error;
    }),
  );
  let rounds = 0;

  return {
    ...{ ...chain, flock, folder, a, b, key, buyer, buyerKey, charter, block, endpointOf, refusals },

    /** The next version that `a` certifies. */
    certified: (after?: CID) =>
      eventually('a certified version', 60, async () => {
        const cid = parseBlockCid((await flock.status('a')).models[0]?.certified?.cid ?? '');
        return cid?.equals(after) ? undefined : cid;
      }),

    async attestationOf(job: number, cid: CID): Promise<Attestation> {
      const manifest = decodeManifest((await block('a', cid))!);
      if (manifest.v === 1) throw new Error('the manifest has no digests');
      return {
        ...{ job, model: modelDigest(model.uid), height: manifest.age, version: digestOfVersion(cid) },
        parent: manifest.parent === undefined ? ZERO_HASH : digestOfVersion(manifest.parent),
        ...({ spec: `0x${manifest.sha256.spec}`, data: `0x${manifest.sha256.data}` } as const),
        ...(await pieceRootOf(checkedChunks(manifest, (chunk) => block('a', chunk)))),
      };
    },

    /** Settles the only period of the jobs, and closes them. */
    async settle(versions: readonly Attestation[]): Promise<void> {
      const period = (await chain.skipPeriods(1)) - 1;
      const certified = await chain.certify([stakeKey], { period, versions });
      await chain.owner.sender.sendAndWait({ do: 'settle', certified });
      for (const job of [1, 2]) await chain.owner.sender.sendAndWait({ do: 'close', job });
      await chain.finalize();
    },

    /** One round of the operator's calls for storage, which are sent and finalized. */
    async operate(): Promise<readonly string[]> {
      const calls = await storage.calls({
        ...{ chain: chain.chain, view: await chain.chain.view(), minStoragePay: '0.1', ours: new Set([key]), log },
        validators: [{ name: 'a', peerId: a.member.peerId, key, address: undefined }],
        ...{ account: chain.owner.address, now: 60_000 * rounds++, signal: new AbortController().signal },
      });
      for (const call of calls) await chain.owner.sender.sendAndWait(call);
      if (calls.length > 0) await chain.finalize();
      return calls.map((call) => call.do);
    },

    /** Runs a command as the buyer, who has no terminal. @param wait what happens when it waits */
    async murmur(line: string, wait: () => Promise<unknown> = async () => undefined) {
      const words = line.replace(/^murmur /, '').split(' ');
      if (words.includes('--wallet')) words.push('--password-file', 'password', '--yes');
      if (words[1] === 'pull' && !words.includes('--identity')) words.push('--identity', 'buyer.key');
      const io = fakeIo({
        folder,
        wait: async () => void (await wait()),
        env: { HOME: folder, MURMURATION_RPC: chain.rpc },
      });
      return { code: await run(words, io), out: io.written.out(), err: io.written.err() };
    },
  };
}
