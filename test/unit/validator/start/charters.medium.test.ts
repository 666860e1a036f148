/** How charters reach services, with the real overlay and context. */
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import {
  decodeSignedCharter,
  type Member,
  memoryCharterStore,
  type SignedCharter,
} from '../../../../src/network/membership/index.ts';
import { createOverlay } from '../../../../src/network/overlay/index.ts';
import { openContext } from '../../../../src/validator/context/context.ts';
import { startValidator, type ValidatorOptions } from '../../../../src/validator/index.ts';
import type { Service, Services } from '../../../../src/validator/service.ts';
import { runServices } from '../../../../src/validator/start/run-services.ts';
import { realWorld } from '../../../../src/validator/world.ts';
import { freePort } from '../../../free-port.ts';
import { limit, patient } from '../../../time-limits.ts';
import { gate, keptLog, silent } from '../fixtures.ts';
import { Flock, NETWORK } from '../flock.ts';

/** The options of a validator that has no mounted charter, and ways to give it one. */
async function stoppedValidator() {
  const flock = await Flock.make();
  onTestFinished(() => flock[Symbol.asyncDispose]());
  const { folder, member } = await flock.hatch('flock-0');
  const { log, lines } = keptLog();
  const options: ValidatorOptions = {
    name: member.name,
    network: NETWORK,
    authority: flock.authority,
    identity: path.join(folder, 'identity.key'),
    charter: path.join(folder, 'mounted.bin'),
    stateDir: path.join(folder, 'state'),
    signer: path.join(folder, 'signer.sock'),
    listen: member.addresses[0]!,
    http: '127.0.0.1:0',
    blocks: '127.0.0.1:0',
    mounts: path.join(folder, 'mounts'),
    log,
    signal: AbortSignal.abort(),
  };
  await mkdir(options.stateDir);
  const storedFile = path.join(options.stateDir, 'charter.bin');
  /** Charters are numbered from 1. */
  const signNext = async (...others: readonly Member[]): Promise<SignedCharter> => {
    await flock.charter([member, ...others], []);
    return decodeSignedCharter(await readFile(flock.charterFile));
  };
  const storeNext = async (...others: readonly Member[]): Promise<void> => {
    await signNext(...others);
    await copyFile(flock.charterFile, storedFile);
  };
  return { flock, options, lines, storedFile, signNext, storeNext };
}

/** An open context, on which a test runs its own services after the overlay. */
async function openValidator() {
  const validator = await stoppedValidator();
  const { options } = validator;
  const opened = new AsyncDisposableStack();
  onTestFinished(() => opened.disposeAsync());
  const { context, charters } = await openContext(options, realWorld, opened);
  const { overlay } = context;
  const events: string[] = [];
  const network: Service = { start: () => overlay.start(), stop: () => overlay.stop() };
  return {
    ...validator,
    context,
    events,
    service: (name: string): Service => ({
      start: async () => events.push(await turn(`start ${name}`)),
      onCharter: ({ seq }) => void events.push(`charter ${seq} to ${name}`),
      stop: async () => events.push(`stop ${name}`),
    }),
    adoptNext: async () => overlay.adopt(await validator.signNext()),
    run: (services: Services) =>
      runServices(
        { network, ...services },
        { charters, idleness: { isIdle: false, sleep: realWorld.sleep }, log: options.log },
        opened,
      ),
    close: () => opened.disposeAsync(),
  };
}

it('gives the stored charter to the services in their order, after all have started and before any loop', async () => {
  const { events, service, storeNext, adoptNext, run } = await openValidator();
  await storeNext();
  await run({ a: { ...service('a'), loops: [{ what: 'note', run: () => events.push('loop') }] }, b: service('b') });
  expect(events.splice(0)).toEqual(['start a', 'start b', 'charter 1 to a', 'charter 1 to b', 'loop']);
  await adoptNext();
  expect(events).toEqual(['charter 2 to a', 'charter 2 to b']);
});

it('admits nobody while services start, although a charter is stored', async () => {
  const { flock, context, storeNext, run } = await openValidator();
  const other = await flock.hatch('flock-1');
  await storeNext(other.member);
  await run({ late: { start: async () => expect(context.charter()).toBeUndefined() } });
  expect(context.roster.isValidator(other.member.peerId)).toBe(true);
});

it('gives no charter to any service if one cannot start', async () => {
  const { events, service, storeNext, run, close } = await openValidator();
  await storeNext();
  await expect(run({ a: service('a'), b: { start: () => Promise.reject(new Error('broken')) } })).rejects.toThrow();
  await close();
  expect(events).toEqual(['start a', 'stop a']);
});

it('holds back charters that arrive during the start, and then gives only the newest', async () => {
  const { events, service, storeNext, adoptNext, run } = await openValidator();
  await storeNext();
  await run({ a: service('a'), adopting: { start: () => adoptNext().then(adoptNext) }, b: service('b') });
  expect(events).toEqual(['start a', 'start b', 'charter 3 to a', 'charter 3 to b']);
});

it('gives a charter that arrives during the stop only to the services that still run', async () => {
  const { events, service, adoptNext, run, close } = await openValidator();
  await run({ a: service('a'), b: { ...service('b'), stop: adoptNext }, c: { ...service('c'), drain: adoptNext } });
  events.length = 0;
  await close();
  expect(events).toEqual(['charter 1 to a', 'charter 1 to b', 'charter 1 to c', 'stop c', 'charter 2 to a', 'stop a']);
});

it('is not held up by services that throw, reject or never finish, and logs which have failed', async () => {
  const { events, lines, service, adoptNext, run, close } = await openValidator();
  await run({
    throwing: {
      onCharter() {
        throw new Error('broken');
      },
    },
    rejecting: { onCharter: () => Promise.reject(new Error('broken')) },
    slow: { onCharter: () => gate().passed },
    last: service('last'),
  });
  await adoptNext();
  await adoptNext();
  await close();
  expect(events).toEqual(['start last', 'charter 1 to last', 'charter 2 to last', 'stop last']);
  expect(lines.filter(({ msg }) => msg === 'a service could not follow the charter')).toMatchObject([
    { service: 'throwing', seq: 1 },
    { service: 'rejecting', seq: 1 },
    { service: 'throwing', seq: 2 },
    { service: 'rejecting', seq: 2 },
  ]);
});

it('has given a charter to all services when its new member is first heard, even behind a slow service', async () => {
  const { flock, context, storeNext, signNext, run } = await openValidator();
  const { identity, member } = await flock.hatch('flock-1');
  let members: readonly string[] = [];
  const knewPeers: boolean[] = [];
  context.overlay.onPeers((peers) => knewPeers.push(...peers.map((peer) => members.includes(peer))));
  await storeNext();
  await run({
    slow: { onCharter: () => gate().passed },
    last: {
      onCharter(charter) {
        members = charter.members.map(({ peerId }) => peerId);
      },
    },
  });
  const admitting = await signNext(member);
  const newcomer = createOverlay({
    network: NETWORK,
    identity,
    authority: flock.authority,
    listen: member.addresses,
    charters: memoryCharterStore(admitting),
    log: silent,
  });
  onTestFinished(() => newcomer.stop());
  await newcomer.start();
  await context.overlay.adopt(admitting);
  await expect.poll(() => knewPeers, { timeout: patient(10_000) }).not.toEqual([]);
  expect(knewPeers).not.toContain(false);
});

it('runs a restarted validator on its stored charter, even if an older one is mounted', async () => {
  const { flock, options, signNext, storeNext } = await stoppedValidator();
  await signNext();
  await copyFile(flock.charterFile, options.charter);
  await storeNext();
  const stop = new AbortController();
  const { url, stopped } = await startValidator({ ...options, signal: stop.signal });
  const status = await (await fetch(`${url}/status`)).json();
  stop.abort();
  await stopped;
  expect(status).toMatchObject({ charterSeq: 2 });
});

it('starts without a charter if the stored one is damaged', async () => {
  const { events, storedFile, service, adoptNext, run } = await openValidator();
  await writeFile(storedFile, 'no charter');
  await run({ a: service('a') });
  await adoptNext();
  expect(events).toEqual(['start a', 'charter 1 to a']);
});

it('lets a request that arrives during a restart wait for the stored charter', async () => {
  const { options, storeNext } = await stoppedValidator();
  await storeNext();
  const http = `127.0.0.1:${await freePort()}`;
  const stop = new AbortController();
  const starting = startValidator({ ...options, http, signal: stop.signal });
  const isOver = limit(20_000);
  let first: Response | undefined;
  // Without a pause, since the server listens only milliseconds before the charter is applied.
  while (first === undefined && !isOver()) first = await fetch(`http://${http}/readyz`).catch(() => undefined);
  const { stopped } = await starting;
  stop.abort();
  await stopped;
  expect(first?.status).toBe(200);
});
