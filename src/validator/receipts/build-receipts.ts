import path from 'node:path';
import { parseIdentity } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';
import type { SignedAnswers } from '../serving/build-serving.ts';
import { roomForChunks } from '../volume/budget.ts';
import { RetiredVersions } from './retired-versions.ts';
import { signerIn, signingAs } from './signing.ts';

export interface Receipts extends Service, SignedAnswers {}

export interface ReceiptsComponents
  extends Pick<ValidatorContext, 'options' | 'world' | 'log' | 'state' | 'charter' | 'problems' | 'events'> {
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
  readonly stored: Pick<StoredVersions, 'kept'>;
}

/** Signs answers, and keeps the versions with which a forgery can be proven. */
export async function buildReceipts(components: ReceiptsComponents): Promise<Receipts> {
  const { options, charter, state, problems, world, log, events } = components;
  const retired = new RetiredVersions({
    ...components.chunks,
    charter,
    kept: () => components.stored.kept(),
    store: state.chunks,
    space: () => ({ capacity: state.volume.capacity, free: roomForChunks(state.volume.budget()) }),
    disk: world.disk,
    file: path.join(options.stateDir, 'retired-versions.cbor'),
    now: world.now,
    log,
  });
  await retired.load();
  const save = () => problems.writing('retired', () => retired.save());
  events.on('certified', () => retired.follow());
  return {
    sign: signingAs(parseIdentity(state.identity), charter),
    signerOf: (peer) => signerIn(charter(), peer),
    retired: (uid) => retired.list(uid),
    loops: [{ what: 'save which versions are kept as proof', everyMs: 10_000, run: save }],
    blocksInUse: () => retired.inUse(),
    stop: save,
  };
}
