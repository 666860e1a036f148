import { randomUUID } from 'node:crypto';
import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { CONFIRMATION_FILE } from '../../../src/api/index.ts';
import { SETTLEMENT_MODEL } from '../../../src/network/membership/index.ts';
import { type GapCause, SignerRefusedError, startSigner, type Vote } from '../../../src/network/trust/index.ts';
import { versionCid } from '../../../test/unit/network/trust/fixtures.ts';
import { eventually } from '../../../test/unit/validator/flock.ts';
import type { StakedFlock, Staker } from './staked-flock.ts';

export interface Fault {
  readonly what: string;
  /** The gap for which the signer has to stop; undefined if it has to go on. */
  readonly gap?: GapCause;
  /** Leaves the validator stopped. */
  readonly cause: (staked: StakedFlock, staker: Staker) => Promise<void>;
}

export const FAULTS = {
  restart: { what: 'the pod is replaced after a clean stop', cause: stop },
  crash: {
    what: "the signer's container is killed",
    ...(process.platform === 'linux' ? {} : { gap: 'NotStopped' }),
    cause: kill,
  },
  killed: {
    what: 'the pod is killed',
    gap: 'NotStopped',
    cause: async (staked, staker) => {
      await kill(staked, staker);
      staker.pod = randomUUID();
    },
  },
  lost: {
    what: 'the volume is lost',
    gap: 'NoHistory',
    cause: async (staked, staker) => {
      await stop(staked, staker);
      for (const name of VOLUME) await rm(join(staker.folder, name), { recursive: true });
      staker.volume = randomUUID();
    },
  },
  snapshot: {
    what: 'the volume is rolled back to a snapshot of the running signer',
    gap: 'NotStopped',
    cause: (staked, staker) => rollBack(staked, staker, (copy) => unmark(join(copy, 'protection'))),
  },
  backup: {
    what: 'a copy of the stopped volume is restored into a new claim',
    gap: 'OtherVolume',
    cause: async (staked, staker) => {
      await rollBack(staked, staker, async () => undefined);
      staker.volume = randomUUID();
    },
  },
} as const satisfies Record<string, Fault>;

/** The folders of the signer and of the validator. */
const VOLUME = ['protection', 'state'] as const;

async function stop({ flock }: StakedFlock, staker: Staker): Promise<void> {
  await flock.stop(staker.name);
  staker.pod = randomUUID();
}

/** A signer in this process cannot be killed. Its volume is left as if it had been. */
async function kill({ flock }: StakedFlock, staker: Staker): Promise<void> {
  await flock.stop(staker.name);
  await unmark(join(staker.folder, 'protection'));
}

/** Removes the state that marks a clean stop. */
async function unmark(protection: string): Promise<void> {
  const states = (await readdir(protection)).filter((name) => name.startsWith('state-')).toSorted();
  await rm(join(protection, states.at(-1) ?? ''));
}

/** Copies the volume, lets the validator vote on, and puts the copy back. */
async function rollBack(staked: StakedFlock, staker: Staker, change: (copy: string) => Promise<void>): Promise<void> {
  const copy = join(staker.folder, randomUUID());
  await stop(staked, staker);
  for (const name of VOLUME) await cp(join(staker.folder, name), join(copy, name), { recursive: true });
  await change(copy);
  await staked.flock.start(staker);
  await votes(staked, staker);
  await stop(staked, staker);
  for (const name of VOLUME) {
    await rm(join(staker.folder, name), { recursive: true });
    await cp(join(copy, name), join(staker.folder, name), { recursive: true });
  }
}

/** Waits until a validator has voted again, and its key has signed a statement for a new period. */
export async function votes({ signatures, market, model, flock }: StakedFlock, staker: Staker): Promise<void> {
  const { stakeKey: voter } = staker.member;
  const before = signatures.of(voter).length;
  const { network, genesis } = market;
  await eventually(`${staker.name} to sign a statement`, 60, async () => {
    const age = Math.max(0, Math.floor((Date.now() / 1000 - genesis) / (flock.chain?.periodSeconds ?? 1)) - 1);
    const vote = { network, model: SETTLEMENT_MODEL, age, version: versionCid(1), set: '0'.repeat(64), voter };
    return (await isSigned(staker, { v: 2, ...vote })) || undefined;
  });
  await eventually(`${staker.name} to vote`, 120, async () =>
    signatures
      .of(voter)
      .slice(before)
      .find(({ vote }) => vote.model === model.uid),
  );
}

const isSigned = ({ signer }: Staker, vote: Vote): Promise<boolean> =>
  signer.sign(vote).then(
    () => true,
    (error: unknown) => (error instanceof SignerRefusedError ? false : Promise.reject(error)),
  );

/** Asks for another version at the heights of earlier votes, as a compromised validator would. */
export async function askAgain(staker: Staker, earlier: readonly Vote[]): Promise<void> {
  for (const vote of earlier) await isSigned(staker, { ...vote, version: versionCid(2) });
}

/** Confirms a gap, as `murmur key confirm` does. */
export async function confirm({ signer, folder }: Staker): Promise<void> {
  await writeFile(join(folder, CONFIRMATION_FILE), (await signer.describe()).gap?.id ?? '');
}

/** Starts a second signer with the key of a validator, and a volume of its own. */
export async function copyKey(staked: StakedFlock, staker: Staker): Promise<Staker & AsyncDisposable> {
  const folder = join(staker.folder, randomUUID().slice(0, 8));
  await mkdir(folder);
  const copy = await staked.staker({ ...staker, folder });
  const signer = await startSigner({
    keyFile: join(staker.folder, 'stake.key'),
    protectionDir: join(folder, 'protection'),
    log: pino({ level: 'silent' }),
    ...staked.signerOptions(copy),
  });
  await signer.ready;
  return { ...copy, [Symbol.asyncDispose]: () => signer.close() };
}
