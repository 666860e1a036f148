/** Whether the weights of a Model with code fit on this validator. See ADR 103. */
import { codeMemoryBytes, codeVolumeBytes, MAX_CODE_WEIGHTS, type TrainingSpec } from '../../api/index.ts';
import { MAX_CHUNKS } from '../../network/chunks/index.ts';

const MIB = 1024 * 1024;
const ADAPTERS = 'freeze most of the model and train adapters';

/** A Model with code, and the number of validators that train it. */
export interface Trained {
  readonly spec: Pick<TrainingSpec, 'versions' | 'learning' | 'shards'>;
  readonly validators: number;
}

export interface CodeRoom extends Trained {
  /** Of the validator, in bytes. */
  readonly memoryLimit: number;
  readonly volumeSize: number;
  /** The other Models with code whose weights the validator holds. */
  readonly others: readonly (Trained & { readonly weights: number })[];
}

/** What the validator has left for the weights of one Model. */
export interface Room {
  /** @param validators the number that train the Model for this owner */
  now(validators: number): CodeRoom;
  /** The weights fit, and take their share from now on. */
  take(weights: number, validators: number): void;
}

export interface CodeRoomsOptions {
  readonly world: { readonly memoryLimit: number };
  readonly volume: { readonly size: number };
  /** Undefined once a Model has left the charter. */
  readonly modelOf: (uid: string) => unknown;
  readonly isFinished: (uid: string) => boolean;
  /** The number of other owners' seats, whose weights wait here too. */
  readonly foreignSeats: () => number;
}

/** Divides the memory and the volume of a validator among the Models with code that it trains, in the order in which they start. */
export function codeRooms({ world, volume, modelOf, isFinished, foreignSeats }: CodeRoomsOptions): {
  of(model: { readonly uid: string; readonly spec: Trained['spec'] }): Room;
  /** What one Model may take for the files of its code. Models share it equally. */
  spare(): number;
} {
  const taken = new Map<string, CodeRoom['others'][number]>();
  return {
    of: ({ uid, spec }) => ({
      now(validators) {
        for (const other of taken.keys()) if (modelOf(other) === undefined || isFinished(other)) taken.delete(other);
        const others = [...taken].flatMap(([other, share]) => (other === uid ? [] : share));
        const sizes = { memoryLimit: world.memoryLimit, volumeSize: volume.size };
        return { spec, validators: validators + foreignSeats(), others, ...sizes };
      },
      take: (weights, validators) => void taken.set(uid, { spec, validators: validators + foreignSeats(), weights }),
    }),
    spare: () => spareBytesOf(volume.size, [...taken.values()]) / Math.max(1, taken.size),
  };
}

/** Why this many weights cannot be trained, with the fix; undefined if they can. Pure. */
export function refusalOfWeights(weights: number, room: CodeRoom): string | undefined {
  const { spec, memoryLimit, volumeSize, others } = room;
  const has = `The model has ${count(weights)} weights to exchange`;
  if (weights > MAX_CODE_WEIGHTS)
    return `${has}, and the limit is ${count(MAX_CODE_WEIGHTS)}. Use a smaller model, or ${ADAPTERS}.`;
  const all = [...others, { ...room, weights }];
  const memory = codeMemoryBytes(sum(all.map((one) => one.weights)));
  const volume = sum(all.map((one) => codeVolumeBytes(one.weights, one.spec, one.validators)));
  // Earlier versions give way on a full volume, so they are advised but not required.
  const leastVolume = sum(all.map((one) => codeVolumeBytes(one.weights, withoutHistory(one.spec), one.validators)));
  const chunkBytes = 4 * Math.ceil(weights / MAX_CHUNKS);
  const fixes = [
    ...(memory > memoryLimit ? [`resources.limits.memory of the validators to at least ${mebibytes(memory)}`] : []),
    ...(leastVolume > volumeSize ? [`storage.size of the validators to at least ${mebibytes(volume)}`] : []),
    ...(chunkBytes > spec.shards.chunkBytes ? [`shards.chunkBytes to at least ${chunkBytes}`] : []),
  ];
  if (fixes.length === 0) return undefined;
  const beside = others.length === 0 ? '' : ' beside the other Models with code';
  return `${has}, which do not fit on a validator${beside}. Set ${fixes.join(' and ')}, or ${ADAPTERS}.`;
}

/** What the volume has left beside the weights. Earlier versions give way. Pure. */
const spareBytesOf = (volumeSize: number, models: CodeRoom['others']): number =>
  volumeSize - sum(models.map((one) => codeVolumeBytes(one.weights, withoutHistory(one.spec), one.validators)));

/** Why there is no room for the moments of a server optimizer; undefined if there is. Pure. */
export function refusalOfServer(weights: number, room: CodeRoom): string | undefined {
  const missing = serverBytesOf(weights) - spareBytesOf(room.volumeSize, [...room.others, { ...room, weights }]);
  if (missing <= 0) return undefined;
  return `The server optimizer does not fit on the volume. Set storage.size of the validators to at least ${mebibytes(room.volumeSize + missing)}.`;
}

/** It has two moments and the plain average, for the last result and for two of the next. */
export const serverBytesOf = (weights: number): number => 8 * 4 * weights;

/** The most weights that are not refused. Pure. */
export function maxWeightsOf(room: CodeRoom): number {
  let [fits, isRefused] = [0, MAX_CODE_WEIGHTS + 1];
  while (isRefused - fits > 1) {
    const middle = Math.floor((fits + isRefused) / 2);
    if (refusalOfWeights(middle, room) === undefined) fits = middle;
    else isRefused = middle;
  }
  return fits;
}

const withoutHistory = (spec: Trained['spec']): Trained['spec'] => ({
  ...spec,
  versions: { ...spec.versions, history: 0 },
});
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
const count = (number: number): string => number.toLocaleString('en-US');
const mebibytes = (bytes: number): string => `${Math.ceil(bytes / MIB)}Mi`;
