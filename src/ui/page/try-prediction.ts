/** A form for a row or a text, and the model's answer to it. */
import type { ModelMetadata } from '../page-state.ts';
import { type Ask, messageOf } from './ask.ts';
import { el } from './dom.ts';
import { fieldsOf } from './fields.ts';
import { count, measure } from './format.ts';
import { tableOf } from './table.ts';

const MAX_CLASSES = 5;
const MAX_DIMENSIONS = 8;

interface Prediction {
  readonly predictions: readonly [readonly number[]];
  readonly classes?: readonly string[];
  readonly version?: { readonly training?: true };
}

export function makePrediction(ask: Ask, metadata: ModelMetadata): HTMLElement {
  const isEmbedding = metadata.task === 'embedding';
  const fields = fieldsOf(metadata);
  const button = el('button', {}, isEmbedding ? 'Embed' : 'Predict');
  const result = el('div', { class: 'result', role: 'status' });
  const form = el('form', {}, el('div', { class: 'fields' }, ...fields.elements), button, result);
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (button.ariaDisabled === 'true') return;
    // A button that is disabled outright would lose the focus.
    button.ariaDisabled = 'true';
    const answer = isEmbedding ? embed(ask, fields.read()) : predict(ask, fields.read(), metadata);
    result.replaceChildren(await answer.catch((error: unknown) => el('p', { role: 'alert' }, messageOf(error))));
    button.ariaDisabled = null;
  });
  return form;
}

async function predict(ask: Ask, instance: unknown, metadata: ModelMetadata): Promise<HTMLElement> {
  const answer = await ask('predict', { input: { instances: [instance] } });
  const prediction: Prediction = await answer.json();
  const note =
    prediction.version?.training === true
      ? 'This answer is from the weights in training, not from a certified version.'
      : '';
  return el('div', {}, figureOf(prediction, metadata), el('p', { class: 'hint' }, note));
}

function figureOf({ predictions: [values], classes }: Prediction, { schema }: ModelMetadata): HTMLElement {
  if (values.length === 1) {
    const value = `${Number(values[0]?.toPrecision(6))} ${schema?.labelUnit ?? ''}`;
    return el('p', {}, `${schema?.label ?? 'Prediction'}: `, el('strong', {}, value.trim()));
  }
  const likely = [...values.entries()].sort((a, b) => b[1] - a[1]).slice(0, MAX_CLASSES);
  return tableOf(
    [schema?.label ?? 'Class', 'Probability'],
    likely.map(([label, probability]) => [classes?.[label] ?? String(label), probability.toFixed(3)]),
  );
}

async function embed(ask: Ask, input: unknown): Promise<HTMLElement> {
  const { data }: { data: [{ embedding: number[] }] } = await (await ask('embeddings', { input: { input } })).json();
  const [{ embedding }] = data;
  return el(
    'p',
    {},
    `${count(embedding.length)} numbers: ${embedding.slice(0, MAX_DIMENSIONS).map(measure).join(', ')}, …`,
  );
}
