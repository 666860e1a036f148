/** Reads the ConfigMaps by which workers are invited. */
import { z } from 'zod';
import { LABELS, WORKER_ENTRY_LABELS, WORKER_NAME, type WorkerEntryData, workerEntryName } from '../../api/index.ts';
import { ConfigMap, type Existing, type Stores, type WatchDeclaration } from '../../lib/kube/index.ts';
import { peerIdText, uidText } from '../../network/membership/index.ts';

const schema = z.object({
  name: z.string().regex(WORKER_NAME),
  peerId: peerIdText,
  modelUid: uidText,
  notAfter: z.iso.datetime({ offset: true }).refine((text) => Date.parse(text) > 0),
  hosts: z.string().max(1024),
  dropped: z.string().min(1).max(128).exactOptional(),
  revokes: z.string().max(42).exactOptional(),
}) satisfies z.ZodType<WorkerEntryData>;

export interface Entry extends WorkerEntryData {
  readonly metadata: Existing<ConfigMap>['metadata'];
}

export const watchedEntries = {
  selector: { labels: WORKER_ENTRY_LABELS },
  // Users write these, so nothing unknown or oversized is cached.
  trim: ({ apiVersion, kind, metadata: { annotations: _, ...metadata }, data }) => ({
    ...{ apiVersion, kind, metadata },
    data: schema.safeParse(data).data ?? {},
  }),
  indexes: { network: ({ metadata }) => [`${metadata.namespace}/${metadata.labels?.[LABELS.network]}`] },
} satisfies WatchDeclaration<ConfigMap>;

/** The valid ones, oldest first. A peer id counts once, so a second ConfigMap does not undo a drop. */
export function entriesOf(configMaps: readonly Existing<ConfigMap>[]): readonly Entry[] {
  const orderOf = ({ metadata }: ConfigMap): string => `${metadata.creationTimestamp} ${metadata.name}`;
  const entries = new Map<string, Entry>();
  for (const { metadata, data } of configMaps.toSorted((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1))) {
    const entry = schema.safeParse(data).data;
    if (entry === undefined || metadata.deletionTimestamp !== undefined || entries.has(entry.peerId)) continue;
    if (metadata.name === workerEntryName(metadata.labels?.[LABELS.model] ?? '', entry.name))
      entries.set(entry.peerId, { ...entry, metadata });
  }
  return [...entries.values()];
}

const allIn = (stores: Stores, network: string): readonly Entry[] =>
  entriesOf(stores.of(ConfigMap, watchedEntries.selector).byIndex('network', network));

/** The invitations. @param network `namespace/network` */
export const entriesIn = (stores: Stores, network: string): readonly Entry[] =>
  allIn(stores, network).filter(({ revokes }) => revokes === undefined);

export const revocationsIn = (stores: Stores, network: string): readonly Entry[] =>
  allIn(stores, network).filter(({ revokes }) => revokes !== undefined);

/** @param now unix ms */
export const isExpired = ({ notAfter }: Pick<Entry, 'notAfter'>, now: number): boolean => Date.parse(notAfter) <= now;
