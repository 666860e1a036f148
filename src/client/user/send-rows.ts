import { type Dataset, labelsAt } from '../../ml/data/index.ts';
import { type DataTaken, encodeRows, rowsPerBox, seal, type UserOffer } from '../../ml/user-protocol/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';
import { askValidator, type Dialer } from './ask-validator.ts';

/** Rows that a validator keeps of this user, and until when (unix seconds). */
export type RowsKept = Omit<DataTaken, 'v'>;

/** Sends rows of a table to validators, sealed to each, and remembers who has them. */
export class RowSender {
  readonly #overlay: Dialer['overlay'] & Pick<Overlay, 'peerId'>;
  /** `namespace/network`. */
  readonly #network: string;
  readonly #kept = new Map<string, RowsKept>();

  constructor(overlay: Dialer['overlay'] & Pick<Overlay, 'peerId'>, network: string) {
    this.#overlay = overlay;
    this.#network = network;
  }

  /** Peer ids of the validators that have been sent rows. */
  get holders(): readonly string[] {
    return [...this.#kept.keys()];
  }

  /** Sends rows up to a validator's quota, unless it still has them. */
  async send(
    model: string,
    table: Dataset,
    { peerId, offer }: { readonly peerId: string; readonly offer: UserOffer },
    signal: AbortSignal,
  ): Promise<RowsKept> {
    const kept = this.#kept.get(peerId);
    if (kept !== undefined && offer.rowsHeld > 0) return kept;
    this.#kept.delete(peerId);
    const chosen = evenly(table.rows, Math.min(table.rows, offer.rowsFree + offer.rowsHeld));
    const perBox = rowsPerBox(table.columns, table.labels instanceof Float32Array ? 'regression' : 'classification');
    const box = { network: this.#network, model, validator: peerId, user: this.#overlay.peerId };
    let taken: RowsKept = { rows: 0, until: 0 };
    for (let from = 0; from < chosen.length; from += perBox) {
      const rows = chosen.subarray(from, from + perBox);
      const labels = labelsAt(table.labels, rows);
      const sealed = await seal(encodeRows({ features: table.read(rows), labels }), offer, box);
      const { v: _, ...now } = await askValidator(this.#overlay, peerId, { v: 1, k: 'data', model, sealed }, signal);
      taken = now;
    }
    this.#kept.set(peerId, taken);
    return taken;
  }
}

/** Row numbers taken evenly from the whole table: a table that is sorted by label keeps all of its labels. */
const evenly = (of: number, rows: number): Int32Array =>
  Int32Array.from({ length: rows }, (_, i) => Math.floor((i * of) / rows));
