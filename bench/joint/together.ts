import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeAgreements } from '../../src/network/joint/index.ts';
import { BenchProcess } from '../process.ts';
import type { Links } from '../swarm/links.ts';
import { MODEL, modelManifest, NETWORK, ownerManifest, type Variant } from './manifests.ts';
import { type Command, type Event, NODE_PORTS } from './owner.ts';
import type { Look, Moment } from './phases.ts';
import { accuracyOf, type Digit, OWNERS, type Rows } from './rows.ts';
import { BEHIND_NAT } from './sites.ts';

const POLL_MS = 100;
/** Time for the owners to choose and load the last version. */
const SETTLE_MS = 300;
const OWN_PROCESSES = ['--pid', '--fork', '--kill-child', '--mount-proc'];

export interface RunOptions {
  readonly links: Links;
  readonly rows: Rows;
  /** Training steps, which is the age of the last version. */
  readonly updates: number;
  readonly variant: Variant;
  /** Empty at first. */
  readonly folder: string;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

export interface Together {
  /** Of the agreed model. It determines the first weights. */
  readonly uid: string;
  /** Accuracy of the version that each owner serves at the end. */
  readonly served: readonly number[];
  /** The lowest of them over time, since the first step of any owner. */
  readonly curve: readonly Moment[];
  /** From the end of `murmur network join` to that step. */
  readonly startSeconds: number;
}

interface Status {
  readonly models: readonly { age: number; certified?: { age: number }; serves?: string }[];
}

class Owner extends BenchProcess<Command, Event> {
  /** The flags of `murmur network init` that make it reachable. */
  readonly exposure: readonly string[];
  /** The version that has answered last. Asking it again would only take CPU from the training. */
  #served: { readonly cid?: string; readonly accuracy: number } = { accuracy: 0 };

  constructor(index: number, name: string, { links, folder }: RunOptions) {
    const home = join(folder, name);
    mkdirSync(home);
    const isExposed = index !== BEHIND_NAT;
    const address = isExposed ? [links.addresses[index] as string] : [];
    const program = [...OWN_PROCESSES, process.execPath, join(import.meta.dirname, 'owner.ts'), ...address];
    const env = {
      PATH: process.env.PATH,
      HOME: home,
      MURMURATION_CACHE: home,
      KUBECONFIG: join(home, 'kubeconfig-murmuration'),
      NODE_COMPILE_CACHE: join(folder, '..', 'compiled'),
    };
    super({
      name,
      folder: home,
      start: (stderr) =>
        spawn(...links.command(index, 'unshare', program), {
          cwd: folder,
          env,
          stdio: ['ignore', 'ignore', stderr, 'ipc'],
        }),
      send: (child, command) => void (child.connected && child.send(command)),
      patienceMs: 10_000,
    });
    this.child.on('message', (event: Event) => this.hear(event));
    const door = `flock-0=${links.doors[index]}:${NODE_PORTS.seat}`;
    this.exposure = isExposed ? ['--expose', 'NodePort', '--address', door] : [];
  }

  async murmur(...words: readonly string[]): Promise<void> {
    this.tell({ do: 'murmur', words });
    await this.next('done');
  }

  async look(test: readonly Digit[]): Promise<Look> {
    const { age = 0, certified, serves } = (await this.#ask<Status>('/status'))?.models[0] ?? {};
    if (certified !== undefined && serves !== this.#served.cid) await this.#predict(test);
    return { age, certified: certified?.age ?? 0, accuracy: this.#served.accuracy };
  }

  async #predict(test: readonly Digit[]): Promise<void> {
    const answer = await this.#ask<{ predictions: number[][]; version: { cid?: string } }>(
      `/v1/models/${MODEL}:predict`,
      { instances: test.map(({ pixels }) => pixels) },
    );
    if (answer?.version.cid !== undefined)
      this.#served = { cid: answer.version.cid, accuracy: accuracyOf(answer.predictions, test) };
  }

  async #ask<Body>(path: string, body?: object): Promise<Body | undefined> {
    this.tell({ do: 'ask', path, ...(body && { body }) });
    return (await this.next('answer')).body as Body | undefined;
  }
}

/** Each owner starts an embedded cluster. They form a network with the commands of the guide, and train. */
export async function trainTogether(options: RunOptions): Promise<Together> {
  const { signal } = options;
  const owners = OWNERS.map((name, index) => new Owner(index, name, options));
  const aborted = Promise.withResolvers<never>();
  const abort = (): void => aborted.reject(signal.reason);
  signal.addEventListener('abort', abort);
  try {
    signal.throwIfAborted();
    const uid = await Promise.race([agree(owners, options), aborted.promise]);
    return { uid, ...(await Promise.race([follow(owners, options), aborted.promise])) };
  } finally {
    signal.removeEventListener('abort', abort);
    await Promise.all(owners.map((owner) => owner.stop()));
  }
}

/** @returns the uid of the model */
async function agree(owners: readonly Owner[], { rows, variant, folder, log }: RunOptions): Promise<string> {
  const each = (words: (owner: Owner) => readonly string[]) =>
    Promise.all(owners.map((owner) => owner.murmur(...words(owner))));
  writeFileSync(join(folder, 'model.yaml'), modelManifest(variant));
  for (const [at, part] of rows.parts.entries()) writeFileSync(join(folder, `${OWNERS[at]}.yaml`), ownerManifest(part));
  log('starting three clusters');
  await each(({ name }) => ['up', '--cluster', 'embedded', '--manifest', `${name}.yaml`]);
  log('signing an agreement');
  await each(({ name, exposure }) => ['network', 'init', NETWORK, '--owner', name, ...exposure]);
  const cards = OWNERS.map((name) => `${name}.json`);
  await owners[0]?.murmur('network', 'propose', ...cards, '--model', 'model.yaml', '--out', 'agreement.json');
  await each(({ name }) => ['network', 'sign', 'agreement.json', '--yes', '--out', `signed-${name}.json`]);
  await each(() => ['network', 'join', ...cards.map((card) => `signed-${card}`)]);
  const [signed] = decodeAgreements(readFileSync(join(folder, 'agreement.json'), 'utf8'));
  return signed?.agreement.models[0]?.uid as string;
}

async function follow(owners: readonly Owner[], { rows, updates, signal, log }: RunOptions) {
  const joined = performance.now();
  let started = joined;
  const curve: Moment[] = [];
  for (let height = 0; height < updates; await sleep(POLL_MS, undefined, { signal })) {
    const asked = performance.now();
    const looks = await Promise.all(owners.map((owner) => owner.look(rows.test)));
    if (looks.every(({ age }) => age === 0)) started = asked;
    const served = looks.map(({ accuracy }) => accuracy);
    const seconds = (performance.now() - started) / 1000;
    curve.push({ seconds, accuracy: Math.min(...served), looks });
    const reached = Math.min(...looks.map(({ certified }) => certified));
    if (reached > height) log(`version ${reached} after ${seconds.toFixed(1)} s`);
    height = reached;
  }
  await sleep(SETTLE_MS, undefined, { signal });
  const served = await Promise.all(owners.map(async (owner) => (await owner.look(rows.test)).accuracy));
  return { served, curve, startSeconds: (started - joined) / 1000 };
}
