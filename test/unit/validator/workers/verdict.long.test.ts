import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { encode } from '../../../../src/lib/codec/index.ts';
import { deployWorkers, modelDigest, workerKey } from '../../../../src/market/chain/index.ts';
import { TaskRunner } from '../../../../src/ml/learning/runner/task-runner.ts';
import {
  decodeSignedCharter,
  generateIdentity,
  memoryCharterStore,
  parseIdentity,
} from '../../../../src/network/membership/index.ts';
import { connectToHost, createOverlay, type Report, workDigest } from '../../../../src/network/overlay/index.ts';
import { signWork } from '../../../../src/network/overlay/workers/protocol.ts';
import type { HeldStatement } from '../../../../src/operator/chain/calls.ts';
import { Forgers } from '../../../../src/operator/chain/forgers.ts';
import { evidenceOf } from '../../../../src/validator/workers/forgery/evidence.ts';
import { workersAddress } from '../../../../src/validator/workers/port.ts';
import { patient } from '../../../time-limits.ts';
import { silent } from '../fixtures.ts';
import { digits, eventually, Flock, NETWORK } from '../flock.ts';
import { type Egg, keyOf, Stage } from '../settlement/stage.ts';

const model = digits({
  architecture: { preset: 'logistic' },
  learning: { waitMilliseconds: 500, workers: { admit: 'Enlisted' } },
  serving: { version: 'best' },
});
const { signal } = new AbortController();
const folderOf = ({ folder }: Egg): string => join(folder, 'state', 'forgeries');

/** A real setup and task of a host. */
async function taskFrom({ member }: Egg, identity: Uint8Array) {
  const place = { address: workersAddress(member.addresses[0]!), hosts: [member.peerId] };
  await using link = await connectToHost({ ...place, identity, release: '1', session: 's', signal });
  let setup = await link.next(undefined, 2 ** 26);
  while (setup.kind !== 'setup') setup = await link.next(undefined, 2 ** 26);
  for (;;) {
    const task = await link.next(setup.digest, 2 ** 26);
    if (task.kind === 'task') return { setup, task };
  }
}

it('with the first contracts, a forger loses its deposit after a crash of its host and a change of the spec, and a framed worker does not', {
  timeout: patient(300_000),
}, async () => {
  await using flock = await Flock.make();
  const eggs = await Promise.all(['host', 'judge', 'third'].map((name) => flock.hatch(name)));
  const [host, judge, third] = eggs as [Egg, Egg, Egg];
  const weights = [
    [host, 200],
    [judge, 200],
    [third, 100],
  ] as const;
  await using stage = await Stage.open(weights, { model: 'job', pay: 'audits', release: '0.3.0' });
  const {
    now,
    market: { rpc, owner, deployment, chain },
  } = stage;
  const { contract } = await deployWorkers({ rpc, account: owner.secret, stakes: deployment.contracts.stakes });
  const [forger, honest, guest] = [await generateIdentity(), await generateIdentity(), await generateIdentity()];
  const place = {
    network: NETWORK,
    model: model.name,
    modelUid: model.uid,
    addresses: ['/ip4/127.0.0.1/tcp/1'],
    hosts: [host.member.peerId],
  };
  await owner.sender.sendAndWait({ do: 'offerWork', contract, key: keyOf(host), price: 1n, budget: 1n, place });
  const terms = { contract, model: modelDigest(model.uid), price: 1n, amount: 100n, proof: new Uint8Array(64) };
  for (const { peerId } of [forger, honest]) await owner.sender.sendAndWait({ do: 'enlist', ...terms, peerId });
  const keys = [forger, honest].map(({ peerId }) => workerKey(peerId, owner.address));

  const { key: identity, peerId } = await generateIdentity();
  const base = { network: NETWORK, listen: [], charters: memoryCharterStore(), log: silent };
  const operator = createOverlay({ ...base, authority: flock.authority, identity });
  await using opened = new AsyncDisposableStack();
  opened.defer(() => operator.stop());
  const reports = new Map<string, Report>();
  operator.subscribe('reports', (report, from) => void reports.set(from, report));
  await operator.start();
  const observer = {
    ...host.member,
    peerId,
    name: 'operator',
    role: 'observer',
    stakeKey: '',
    weight: 0,
    addresses: [],
  } as const;
  const invited = { peerId: guest.peerId, name: 'guest', notAfter: 2 ** 32 };
  const forgers = new Forgers();
  let present = model;
  const operate = async (...statements: HeldStatement[]): Promise<void> => {
    const calls = await forgers.calls({
      contracts: [contract],
      ...{ statements, signal, view: await stage.view(), recorded: [], outcomes: [], now: 0, log: silent },
      chain: { workers: (at, options) => chain.workers(at, { ...options, at: 'latest' }) },
      validators: [...reports.values()].map((report) => ({ report })),
    });
    for (const call of calls) await owner.sender.sendAndWait(call);
    flock.chain = { ...(await stage.charter()), work: [], accused: forgers.accused! };
    await flock.charter([...eggs.map(({ member }) => member), observer], [{ ...present, workers: [invited] }]);
    await operator.adopt(decodeSignedCharter(await readFile(flock.charterFile)));
  };
  const plant = async (worker: typeof honest, bytes: Uint8Array, state: string): Promise<void> => {
    const digests = {
      setup: setup.digest,
      start: workDigest(task.start),
      batches: workDigest(task.batches),
      result: workDigest(bytes),
    };
    const signature = signWork({ host: host.member.peerId, id: 1, ...digests }, parseIdentity(worker.key));
    const deposit = { key: workerKey(worker.peerId, owner.address), owner: owner.address, amount: '100' };
    const received = { model: model.uid, setup, task, result: { id: 1, bytes, signature, computeMs: 0 } };
    const file = encode(
      evidenceOf(host.member.peerId, { ...received, worker: { ...invited, peerId: worker.peerId, deposit } }),
    );
    await flock.stop('host');
    await mkdir(folderOf(host), { recursive: true });
    await writeFile(join(folderOf(host), `${workDigest(file)}.${state}`), file);
    await flock.start(host, { now });
    await eventually('the announcement', 60, async () =>
      reports.get(host.member.peerId)?.forgeries?.find(({ key }) => key === deposit.key),
    );
    // The judge hears that the deposit is at stake only under another learning rate.
    const { learning } = model.spec;
    const optimizer = { ...learning.optimizer, learningRate: '0.011' };
    present = { ...model, generation: 2, spec: { ...model.spec, learning: { ...learning, optimizer } } };
    await operate();
  };
  const untilFound = (finding: string) =>
    eventually(`the finding ${finding}`, 60, async () => {
      const metrics = await (await fetch(`${flock.birds.get('judge')!.running.url}/metrics`)).text();
      return metrics.includes(`murmuration_worker_evidence_total{finding="${finding}"} 1`) || undefined;
    });

  await stage.nextPeriod();
  await stage.nextPeriod();
  await operate();
  await Promise.all(eggs.map((egg) => flock.start(egg, { now })));
  const { setup, task } = await eventually('a task', 60, () => taskFrom(host, guest.key).catch(() => undefined));
  const runner = await TaskRunner.create({ setup: setup.bytes, log: () => {} });
  opened.defer(() => runner.close());
  const result = runner.compute(task);

  // What a crash before the replay leaves, and then what a lying host would keep.
  await plant(forger, new Uint8Array(result.length), 'suspect');
  await untilFound('forged');
  await plant(honest, result, 'proven');
  await untilFound('passed');

  await owner.sender.sendAndWait({ do: 'releaseWorker', contract, key: keys[0]! });
  await stage.nextPeriod();
  const certified = await stage.statement(2, operator, third);
  expect(certified.statement.verdicts.map(({ key }) => key)).toEqual([keys[0]]);
  await stage.settle(certified);
  await operate({ certified, since: 0 });
  const { deposits } = await chain.workers(contract, { at: 'latest', keys });
  expect(keys.map((key) => deposits.find((one) => one.key === key)?.state)).toEqual(['Slashed', 'Active']);
  await operate();
  await eventually(
    'the evidence to be deleted',
    20,
    async () => (await readdir(folderOf(judge))).length === 0 || undefined,
  );
});
