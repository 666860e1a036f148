/** A form for a row or a text, and the model's answer to it. */
import type { ModelMetadata } from '../page-state.ts';
import { type Ask, messageOf } from './ask.ts';
import { el } from './dom.ts';
import { fieldsOf } from './fields.ts';
import { count, measure, share } from './format.ts';
import { tableOf } from './table.ts';

const MAX_CLASSES = 5;
const MAX_DIMENSIONS = 8;

interface Prediction {
  readonly predictions: readonly [readonly number[]];
  readonly classes?: readonly string[];
  readonly version: { readonly cid?: string; readonly age: number };
  readonly filled?: readonly { readonly column: string }[];
  readonly unknown?: readonly { readonly column: string; readonly value: string }[];
}

/** The metadata of a site whose rows may have other names and units than the Model. */
export interface SiteMetadata extends ModelMetadata {
  readonly mapping?: { readonly columns?: readonly { readonly name: string; readonly from?: string }[] };
  /** The validators to choose from, if their mappings differ. */
  readonly mappings?: readonly string[];
}

export interface Form {
  readonly element: HTMLElement;
  /** Called when another version is served. */
  served?(cid: string | undefined): void;
}

interface Shown {
  readonly element: HTMLElement;
  /** Of the version that has answered. */
  readonly cid?: string | undefined;
}

/** @param mapping the validator whose mapping applies, if one was chosen */
export function makePrediction(ask: Ask, metadata: SiteMetadata, mapping: string | undefined): Form {
  const isEmbedding = metadata.task === 'embedding';
  const fields = fieldsOf(metadata);
  const button = el('button', {}, isEmbedding ? 'Embed' : 'Predict');
  const result = el('div', { class: 'result', role: 'status' });
  const hint = metadata.mapping?.columns && el('p', { class: 'hint' }, 'Names and units are those of your own data.');
  const form = el('form', {}, hint, el('div', { class: 'fields' }, ...fields.elements), button, result);
  let shown: Shown | undefined;
  /** An answer counts only if nothing was typed while it was on its way. */
  let edits = 0;
  const show = (next: Shown | undefined): void => {
    shown = next;
    result.replaceChildren(...(next === undefined ? [] : [next.element]));
  };
  const answer = async (): Promise<Shown> =>
    isEmbedding
      ? { element: await embed(ask, fields.read()) }
      : predict(ask, { instances: [fields.read()], mapping }, metadata);
  form.addEventListener('input', () => {
    edits++;
    show(undefined);
  });
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (button.ariaDisabled === 'true') return;
    // A button that is disabled outright would lose the focus.
    button.ariaDisabled = 'true';
    const asked = edits;
    const given = await answer().catch((error: unknown) => ({ element: el('p', { role: 'alert' }, refusalOf(error)) }));
    if (asked === edits) show(given);
    button.ariaDisabled = null;
  });
  return {
    element: form,
    served(cid) {
      if (shown === undefined || (shown.cid !== undefined && shown.cid === cid)) return;
      show({ element: el('p', { class: 'hint' }, 'Another version answers now. Ask again.') });
    },
  };
}

/** Validators speak of instances, and of a field that only programs can send. */
const refusalOf = (error: unknown): string =>
  messageOf(error)
    .replace(/^Instance 0 /, 'The row ')
    .replace(/ To have it answered all the same,.*$/, '');

async function predict(ask: Ask, input: object, metadata: SiteMetadata): Promise<Shown> {
  const prediction: Prediction = await (await ask('predict', { input })).json();
  const { version, filled = [], unknown = [] } = prediction;
  const fieldOf = (column: string): string =>
    metadata.mapping?.columns?.find(({ name }) => name === column)?.from ?? column;
  const notes = [
    ...(filled.length === 0
      ? []
      : [`Left empty, and filled in: ${filled.map(({ column }) => fieldOf(column)).join(', ')}.`]),
    ...unknown.map(({ column, value }) => `The model does not know "${value}" in ${fieldOf(column)}.`),
  ];
  const source =
    version.cid === undefined
      ? 'This answer is from the weights in training, not from a certified version.'
      : `Version ${count(version.age)} answered.`;
  const lines = notes.map((note) => el('p', {}, el('strong', {}, note)));
  return {
    element: el('div', {}, ...lines, figureOf(prediction, metadata), el('p', { class: 'hint' }, source)),
    cid: version.cid,
  };
}

/** With the digits of `murmur predict`. */
function figureOf({ predictions: [values], classes }: Prediction, { schema }: ModelMetadata): HTMLElement {
  if (values.length === 1) {
    const value = `${measure(values[0])} ${schema?.labelUnit ?? ''}`;
    return el('p', {}, `${schema?.label ?? 'Prediction'}: `, el('strong', {}, value.trim()));
  }
  const likely = [...values.entries()].sort((a, b) => b[1] - a[1]).slice(0, MAX_CLASSES);
  return tableOf(
    [schema?.label ?? 'Class', 'Probability'],
    likely.map(([label, probability]) => [classes?.[label] ?? String(label), share(probability)]),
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
