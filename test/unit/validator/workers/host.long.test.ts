import { CID } from 'multiformats/cid';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startTaskThread, type TaskThread } from '../../../../src/ml/learning/index.ts';
import { generateIdentity } from '../../../../src/network/membership/index.ts';
import {
  connectToHost,
  type HostLink,
  peerIdSuffix,
  type ResultOutcome,
  type WorkersReport,
} from '../../../../src/network/overlay/index.ts';
import { startValidator } from '../../../../src/validator/index.ts';
import { workersAddress } from '../../../../src/validator/workers/port.ts';
import { isFree } from '../../../free-port.ts';
import { digits, eventually, Flock } from '../flock.ts';

const flock = await Flock.make();
const bird = await flock.hatch('a');
const address = workersAddress(bird.member.addresses[0]!);
const [honest, lazy, broken, expired] = [
  await generateIdentity(),
  await generateIdentity(),
  await generateIdentity(),
  await generateIdentity(),
];
const { signal } = new AbortController();
const modelWith = (learning: object) =>
  digits({
    learning: { waitMilliseconds: 20, ...learning },
    serving: { version: 'best' },
    versions: { everyAge: 200, minimumVoters: 1 },
  });
let thread: TaskThread | undefined;

const invite = (...all: (typeof honest)[]) => {
  const workers = all.map(({ peerId }, nth) => ({
    peerId,
    name: `w${nth}`,
    notAfter: peerId === expired.peerId ? 1 : 2 ** 32,
  }));
  return flock.charter([bird.member], [{ ...modelWith({ workers: { admit: 'Invited' } }), workers }]);
};
const status = async (): Promise<{ workers?: WorkersReport; certified?: { cid: string } } | undefined> =>
  (await flock.status('a')).models[0];
const connect = ({ key }: typeof honest, release = '1.0.0'): Promise<HostLink> =>
  connectToHost({ identity: key, address, hosts: [bird.member.peerId], release, session: 's', signal });

async function start(): Promise<void> {
  await flock.start(bird, {}, (options) => startValidator({ ...options, release: '1.0.0' }));
  const answers = () => connect(expired).catch(({ code }) => code || undefined);
  await eventually('the port for workers', 20, answers);
  await eventually('the learner', 60, async () => (await flock.status('a')).models[0]?.age || undefined);
}

/** Works until so many results are accepted. */
async function work(
  link: HostLink,
  accepted: number,
  change = (result: Uint8Array) => result,
): Promise<ResultOutcome[]> {
  const outcomes: ResultOutcome[] = [];
  for (let setup: string | undefined; outcomes.filter((one) => one === 'accepted').length < accepted; ) {
    const next = await link.next(setup, 2 ** 26);
    if (next.kind === 'task') outcomes.push(await link.submit(setup!, next, change(await thread!.compute(next))));
    if (next.kind !== 'setup') continue;
    thread ??= await startTaskThread({ setup: next.bytes, log: () => undefined }, signal);
    setup = next.digest;
  }
  return outcomes;
}

beforeAll(async () => {
  await invite(honest, lazy, broken, expired);
  await start();
});
afterAll(async () => {
  await thread?.close();
  await flock[Symbol.asyncDispose]();
});

it('a validator merges the results of a worker after its probation', async () => {
  await using link = await connect(honest);
  expect((await work(link, 3)).slice(0, 3)).toEqual(['probation', 'probation', 'probation']);
  expect((await status())?.workers).toMatchObject({ connected: 1, tasks: 3 });
  const metrics = await (await fetch(`${flock.birds.get('a')!.running.url}/metrics`)).text();
  expect(metrics).toMatch(/murmuration_worker_rounds_total\{model="digits",outcome="\w+"\} [1-9]/);
});

it('tells strangers, expired invitations and other releases why they are refused', async () => {
  await expect(connect(await generateIdentity())).rejects.toMatchObject({ code: 'not-invited' });
  await expect(connect(expired)).rejects.toMatchObject({ code: 'expired' });
  await expect(connect(honest, '2.0.0')).rejects.toThrow('Install release 1.0.0');
});

it('gives a worker no block of a version', async () => {
  const { cid } = await eventually('a version', 20, async () => (await status())?.certified ?? undefined);
  await using link = await connect(honest);
  await expect(link.chunk(CID.parse(cid))).rejects.toMatchObject({ code: 'not-here' });
});

it('drops lazy workers and those with NaN, and remembers that and passed probations after a restart', async () => {
  for (const [worker, byte] of [
    [lazy, 0],
    [broken, 255],
  ] as const) {
    await using link = await connect(worker);
    await expect(work(link, 1, (result) => result.fill(byte))).rejects.toThrow();
  }
  await flock.stop('a');
  await start();
  expect((await status())?.workers?.dropped).toEqual([lazy, broken].map(({ peerId }) => peerIdSuffix(peerId)));
  await expect(connect(lazy)).rejects.toMatchObject({ code: 'dropped' });
  await using link = await connect(honest);
  expect(await work(link, 1)).not.toContain('probation');
});

it('closes the port when the Model admits no more workers', async () => {
  await using link = await connect(honest);
  await flock.charter([bird.member], [{ ...modelWith({}), generation: 2 }]);
  await eventually('the end of the connection', 20, async () => link.closed.aborted || undefined);
  const port = Number(address.split('/').at(-1));
  await eventually('a free port', 20, async () => (await isFree(port)) || undefined);
});
