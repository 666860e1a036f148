/** Lets the viewer try a model. */
import type { ModelMetadata, ShownModel } from '../page-state.ts';
import { type Ask, messageOf, type Panel } from './ask.ts';
import { el } from './dom.ts';
import { makeChat } from './try-chat.ts';
import { makePrediction } from './try-prediction.ts';

export function makeTry({ task }: ShownModel, ask: Ask): Panel {
  const content = el('div', {}, el('p', { class: 'hint' }, 'Loading the model…'));
  const element = el('details', { class: 'try' }, el('summary', {}, 'Try it'), content);
  /** The inputs that the form was made for. It keeps what was typed until a version takes others. */
  let inputs: string | undefined;
  let served: string | undefined;

  const formOf = (metadata: ModelMetadata): HTMLElement => {
    if (task === 'generation') return makeChat(ask, metadata);
    if (metadata.modality !== 'image' && metadata.schema?.image === undefined) return makePrediction(ask, metadata);
    return el('p', {}, `This model takes images. Send them with murmur ${task === 'embedding' ? 'embed' : 'predict'}.`);
  };
  const load = async (): Promise<void> => {
    if (!element.open) return;
    try {
      const metadata: ModelMetadata = await (await ask('metadata')).json();
      const next = JSON.stringify([metadata.columns, metadata.schema, metadata.text]);
      if (next !== inputs) content.replaceChildren(formOf(metadata));
      inputs = next;
    } catch (error) {
      if (inputs !== undefined) return;
      const again = el('button', { type: 'button' }, 'Try again');
      again.addEventListener('click', load);
      content.replaceChildren(el('p', { role: 'alert' }, messageOf(error)), again);
    }
  };
  element.addEventListener('toggle', load);
  return {
    element,
    show(model) {
      if (served !== model.servedVersion?.cid) void load();
      served = model.servedVersion?.cid;
    },
  };
}
