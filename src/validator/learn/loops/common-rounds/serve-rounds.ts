import { serve } from '../../../../network/overlay/index.ts';
import type { ValidatorContext } from '../../../context/context.ts';
import type { Tasks } from '../../model-tasks.ts';
import { ROUND_NOTES_PROTOCOL, ROUND_SUMS_PROTOCOL, ROUND_WEIGHTS_PROTOCOL } from './protocols.ts';
import { release } from './weights/store.ts';

/** The overlay copies a reply in this turn of the event loop. Left to the collector, each few would cost a collection of the whole heap. */
function sentOnce(bytes: Uint8Array = new Uint8Array()): Uint8Array {
  setImmediate(release, bytes);
  return bytes;
}

/** Answers the protocols of common rounds. A model that is not loaded gives empty replies, since peers ask again anyway. */
export function serveRounds({ overlay, metrics }: Pick<ValidatorContext, 'overlay' | 'metrics'>, tasks: Tasks): void {
  const count = (uid: string, direction: 'in' | 'out', weights: Uint8Array | undefined): void => {
    const model = tasks.get(uid)?.model.name;
    if (model !== undefined && weights !== undefined) metrics.exchangeBytes.inc({ model, direction }, weights.length);
  };
  serve(overlay, ROUND_NOTES_PROTOCOL, ({ model, ...mail }, from) => {
    for (const { attached } of mail.letter?.notes ?? []) count(model, 'in', attached);
    return { model, ...tasks.get(model)?.loop?.common?.answer(from, mail) };
  });
  serve(overlay, ROUND_SUMS_PROTOCOL, async ({ model, ...wanted }, from, signal) => {
    const item = await tasks.get(model)?.loop?.common?.answerCollector(from, wanted, signal);
    count(model, 'out', item);
    return wanted.item.kind === 'slice' ? sentOnce(item) : (item ?? new Uint8Array());
  });
  // Only those who may have weights learn their digest.
  serve(overlay, ROUND_WEIGHTS_PROTOCOL, ({ model, digest, offset }, from) => {
    const part = tasks.get(model)?.loop?.common?.part(from, digest, offset);
    count(model, 'out', part);
    return sentOnce(part);
  });
}
