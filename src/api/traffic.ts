/** What a seat has exchanged with other owners, as its volume and its route have it. */
import { z } from 'zod';

/** What each kind of traffic contains. */
export const TRAFFIC_KINDS = {
  weights: 'Weights in training, and changes and sums of them, which are computed from the rows of an owner.',
  versions: 'The weights of proposed and certified versions of the model, with the lists of their parts.',
  votes: 'Signed votes, certificates and notes of rounds, which can state losses and numbers of rows.',
  reports: 'Figures that a seat reports, such as its progress and the metrics on its own test rows.',
  agreements: 'The agreements of the owners with their models and schemas, and the signatures under them.',
  audits: 'Checks of the work and the answers of a seat, and evidence of cheating, for models on shared data only.',
  overhead: 'Setting up, encrypting and keeping connections, which contains keys and clocks but nothing from rows.',
} as const;
export type TrafficKind = keyof typeof TRAFFIC_KINDS;

export const TRAFFIC_PATH = '/v1/traffic';

const bytes = z.int().min(0);

const entry = z.object({
  owner: z.string().max(63),
  kind: z.enum(Object.keys(TRAFFIC_KINDS) as TrafficKind[]),
  sentBytes: bytes,
  receivedBytes: bytes,
});
export type TrafficEntry = Readonly<z.output<typeof entry>>;

/** The counts of one seat in one joint network. */
export const TrafficLedger = z.object({
  /** The digest of the first agreement. */
  id: z.string().max(128),
  since: z.iso.datetime(),
  /** Each may have lost the counts of a few seconds. */
  uncleanStops: z.int().min(0),
  entries: z.array(entry),
});
export type TrafficLedger = z.output<typeof TrafficLedger>;

/** The answer at {@link TRAFFIC_PATH}. The ledger that was begun last comes last. */
export const TrafficLedgers = z.object({ ledgers: z.array(TrafficLedger) });

/** Adds up the entries with the same owner and kind. Sorted by owner, and then as {@link TRAFFIC_KINDS}. */
export function sumTraffic(entries: readonly TrafficEntry[]): TrafficEntry[] {
  const owners = [...new Set(entries.map(({ owner }) => owner))].sort();
  return owners.flatMap((owner) =>
    entry.shape.kind.options.flatMap((kind) => {
      const same = entries.filter((one) => one.owner === owner && one.kind === kind);
      const sentBytes = same.reduce((sum, one) => sum + one.sentBytes, 0);
      const receivedBytes = same.reduce((sum, one) => sum + one.receivedBytes, 0);
      return sentBytes + receivedBytes === 0 ? [] : [{ owner, kind, sentBytes, receivedBytes }];
    }),
  );
}
