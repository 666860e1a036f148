/** Lets the viewer try a model. */
import type { ShownModel } from '../page-state.ts';
import { type Ask, messageOf, type Panel } from './ask.ts';
import { el } from './dom.ts';
import { makeChat } from './try-chat.ts';
import { type Form, makePrediction, type SiteMetadata } from './try-prediction.ts';

export function makeTry({ task }: ShownModel, ask: Ask): Panel {
  const content = el('div', {}, el('p', { class: 'hint' }, 'Loading the model…'));
  const element = el('details', { class: 'try' }, el('summary', {}, 'Try it'), content);
  /** The inputs that the form was made for. It keeps what was typed until a version takes others. */
  let inputs: string | undefined;
  let served: string | undefined;

  let form: Form | undefined;
  /** Shown if the validators of the site have different mappings. */
  let choice: HTMLSelectElement | undefined;

  const formOf = (metadata: SiteMetadata): Form => {
    if (task === 'generation') return { element: makeChat(ask, metadata) };
    if (metadata.modality !== 'image' && metadata.schema?.image === undefined)
      return makePrediction(ask, metadata, choice?.value);
    const command = task === 'embedding' ? 'embed' : 'predict';
    return { element: el('p', {}, `This model takes images. Send them with murmur ${command}.`) };
  };
  const offer = (validators: readonly string[]): void => {
    const options = validators.map((name) => el('option', { value: name }, `validator ${name}`));
    choice = el('select', {}, el('option', { value: 'none' }, 'the Model'), ...options);
    choice.addEventListener('change', load);
    content.before(el('label', {}, 'Names and units of ', choice));
  };
  const load = async (): Promise<void> => {
    if (!element.open) return;
    try {
      const mapping = choice?.value;
      const metadata: SiteMetadata = await (await ask('metadata', { input: { mapping } })).json();
      if (mapping !== choice?.value) return;
      if (metadata.mappings !== undefined) offer(metadata.mappings);
      const next = JSON.stringify([metadata.columns, metadata.schema, metadata.text, metadata.mapping, choice?.value]);
      if (next === inputs) return;
      form = formOf(metadata);
      content.replaceChildren(form.element);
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
      if (served === model.servedVersion?.cid) return;
      served = model.servedVersion?.cid;
      form?.served?.(served);
      void load();
    },
  };
}
