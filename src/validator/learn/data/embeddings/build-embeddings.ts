import { REASONS } from '../../../../api/index.ts';
import { isVolumeFull } from '../../../../lib/disk/index.ts';
import type { EmbeddingKeeper } from '../../../../ml/learning/index.ts';
import type { Charter, CharterModel, TrainingModel } from '../../../../network/membership/index.ts';
import type { ValidatorContext } from '../../../context/context.ts';
import type { Service } from '../../../service.ts';
import { answerEmbeddings, embeddingPeers } from './embedding-peers.ts';
import { EmbeddingRoom } from './embedding-room.ts';
import { PartExchange } from './part-exchange.ts';

/** Makes the keeper for one learner; undefined if the model has no frozen embeddings. `signal` ends with the model's task. */
export type EmbeddingKeepers = (model: TrainingModel, signal: AbortSignal) => EmbeddingKeeper | undefined;

export interface Embeddings extends Service {
  readonly keeperOf: EmbeddingKeepers;
}

const hasFrozenEmbeddings = ({ spec: { architecture, data } }: CharterModel): boolean =>
  data !== undefined && architecture.pretrained !== undefined && architecture.pretrained.lora === undefined;

const placeOf = (uid: string): string => `embeddings/${uid}`;

export type EmbeddingsComponents = Pick<
  ValidatorContext,
  'world' | 'log' | 'state' | 'overlay' | 'roster' | 'problems'
>;

/** Connects the embeddings on the volume with the other validators, and deletes those that no model of the charter uses. */
export function buildEmbeddings(components: EmbeddingsComponents): Embeddings {
  const { state, overlay, problems, log } = components;
  /** Models that have found the volume full. */
  const starved = new Set<string>();
  const room = new EmbeddingRoom(state.volume);
  answerEmbeddings(overlay, state.embeddings);
  const onCharter = ({ models, unreadable = [] }: Charter): void => {
    const uids = new Set([...models.filter(hasFrozenEmbeddings), ...unreadable].map(({ uid }) => uid));
    for (const uid of starved) if (!uids.has(uid) && starved.delete(uid)) problems.clear(placeOf(uid));
    room.keepOnly(uids);
    state.embeddings.keepOnly(uids).catch((error: unknown) => log.error({ err: error }, 'could not delete embeddings'));
  };
  const keepers: EmbeddingKeepers = (model, signal) =>
    hasFrozenEmbeddings(model)
      ? keeperOf(model, components, room, signal, (error) => {
          if (isVolumeFull(error)) {
            starved.add(model.uid);
            problems.set(placeOf(model.uid), { reason: REASONS.VolumeFull, message: error.message });
          }
          throw error;
        })
      : undefined;
  return { keeperOf: keepers, onCharter };
}

function keeperOf(
  { uid, name }: TrainingModel,
  { state, overlay, roster, problems, world, log }: EmbeddingsComponents,
  room: EmbeddingRoom,
  signal: AbortSignal,
  failed: (error: unknown) => never,
): EmbeddingKeeper {
  const { embeddings: store, reputation } = state;
  const isTrusted = (peer: string): boolean => peer === overlay.peerId || !reputation.isConvicted(peer);
  let exchange: PartExchange | undefined;
  let shared: ReadonlySet<string> = new Set();
  const counts = { computed: 0, received: 0 };
  return {
    async begin(plan) {
      const keys = { shared: plan.shared.map(({ key }) => key), own: plan.own.map(({ key }) => key) };
      shared = new Set(keys.shared);
      await store.use(uid, keys).catch(failed);
      await room.reserve(uid, await store.unwritten([...plan.shared, ...plan.own]));
      exchange = new PartExchange(plan.shared, {
        self: overlay.peerId,
        validators: () => roster.trainersOf(uid).ids().filter(isTrusted),
        peers: embeddingPeers(overlay, (peer) => roster.isValidator(peer) && isTrusted(peer)),
        has: (key) => store.hasShared(key),
        onWrong(peer, why) {
          reputation.interaction(peer, 'malformed');
          log.warn({ model: name, peer, why }, 'a validator has sent wrong embeddings and is not asked again');
        },
        monotonic: world.monotonic,
        sleep: world.sleep,
        signal,
      });
    },
    async next(mayWait) {
      const work = await exchange?.next(mayWait);
      if (work !== undefined) counts[work.received === undefined ? 'computed' : 'received']++;
      else if (mayWait) {
        // Own parts are written before this, so nothing is left to write.
        problems.clear(placeOf(uid));
        log.info({ model: name, parts: shared.size, ...counts }, 'has the embeddings of the shared data');
      }
      return work;
    },
    async refuse() {
      counts.received--;
      counts.computed++;
      exchange?.refuse();
    },
    read: (key) => store.read(key),
    async write(key, bytes) {
      await (shared.has(key) ? store.writeShared(key, bytes) : store.writeOwn(key, bytes)).catch(failed);
      room.written(key);
    },
  };
}
