import type { ValidatorContext } from '../context/context.ts';
import type { Service } from '../service.ts';
import type { Chunks } from './build-chunks.ts';
import { DhtAnnouncer, type DhtAnnouncerOptions } from './dht-announcer.ts';

export interface AnnouncerComponents
  extends Pick<ValidatorContext, 'state' | 'overlay' | 'charter' | 'roster'>,
    Pick<DhtAnnouncerOptions, 'tasks' | 'versions' | 'bases' | 'wanted'> {
  readonly chunks: Pick<Chunks, 'holdings'>;
}

export function buildAnnouncer(components: AnnouncerComponents): Service {
  const { state, roster, chunks } = components;
  const announcer = new DhtAnnouncer({
    ...components,
    validators: roster.validators,
    embeddings: () => state.embeddings.sets(),
    holdings: chunks.holdings,
    store: state.chunks,
  });
  return { loops: [{ what: 'announce in the DHT what is here', everyMs: 5_000, run: () => announcer.sync() }] };
}
