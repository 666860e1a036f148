/** Trains the app on real validators in this process, with the defaults of a Model that `murmur train` writes. */
import { dirname } from 'node:path';
import type { CommonRoundsStatus } from '../../src/api/index.ts';
import { eventually, Flock } from '../../test/unit/validator/flock.ts';
import { codeModel, podUrlOf, tensorsOfVersion } from './code-model.ts';
import type { Nodes } from './nodes.ts';

const LIMIT_SECONDS = 300;

/** The functions of nodes.py. */
export interface SkewedCalls {
  with_flower(nodes: number, config: Readonly<Record<string, string>>): number;
  accuracy(weights: Readonly<Record<string, readonly number[]>>, seed: number): number;
}

export interface FleetRun {
  readonly members: number;
  readonly seed: number;
  readonly config: Readonly<Record<string, string>>;
}

export interface FleetResult {
  /** Of the version that `murmur pull` gives. */
  readonly accuracy: number;
  readonly version: number;
  /** The share of all changes that were shortened. */
  readonly refused: number;
}

export async function trainOnFleet(
  nodes: Nodes<SkewedCalls>,
  { members, seed, config }: FleetRun,
): Promise<FleetResult> {
  await using flock = await Flock.make();
  const birds = await Promise.all(Array.from({ length: members }, (_, at) => flock.hatch(`flock-${at}`)));
  const { model, tokenFile } = await codeModel('digits', seed, dirname(flock.charterFile), {
    code: { config },
  });
  const all = birds.map(({ member }) => member);
  await flock.charter(all, [model], [{ model: model.uid, index: 0, of: 1, holders: all.map(({ peerId }) => peerId) }]);
  const started = await Promise.all(birds.map((bird) => flock.start(bird)));
  await nodes.call('start_pods', all.map(podUrlOf), tokenFile);
  try {
    // The first validator may be the attacker.
    const [{ name, running } = { name: '', running: undefined }] = started.slice(-1);
    const get = (path: string): Promise<Response> => fetch(`${running?.url}${path}`);
    const pulled: string = await eventually('the last version', LIMIT_SECONDS, async () => {
      const [state] = (await flock.status(name)).models;
      if (state?.hasEnded !== true) return undefined;
      const { served } = (await (await get('/v1/models/digits/certificate')).json()) as { served?: { cid: string } };
      return served?.cid === state.best.cid ? served?.cid : undefined;
    });
    const { age, tensors } = await tensorsOfVersion(running?.blocksUrl, pulled);
    const weights = tensors.map((tensor) => [tensor.name, [...tensor.data]]);
    const accuracy = await nodes.call('accuracy', Object.fromEntries(weights), seed);
    const [{ commonRounds }] = (await flock.status(name)).models;
    return { accuracy, version: age, refused: shortenedShare(commonRounds) };
  } finally {
    await nodes.call('stop_pods');
  }
}

const shortenedShare = ({ members, round }: CommonRoundsStatus): number =>
  members.reduce((sum, { shortened = 0, refused = 0 }) => sum + shortened + refused, 0) / (round * members.length);
