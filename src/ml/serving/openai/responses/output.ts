import { newId } from '../chat-chunks.ts';
import { idWithText } from './references.ts';

export type Status = 'in_progress' | 'completed' | 'incomplete';

/** The item that is being written: a function call, a thought, or else a message. */
interface Open {
  readonly id: string;
  readonly call?: { readonly call_id: string; readonly name: string };
  readonly isThought?: true;
  /** The content or the arguments. */
  text: string;
  readonly logprobs: unknown[];
}

const partOf = ({ text, logprobs }: Open): object => ({
  type: 'output_text',
  text,
  annotations: [],
  logprobs: [...logprobs],
});

/** A thought is given as its own summary, which is what most clients show. */
const summaryOf = ({ text }: Open): object => ({ type: 'summary_text', text });

function itemOf(open: Open, status: Status): object {
  const { id, call, text } = open;
  if (call !== undefined) return { id, type: 'function_call', status, ...call, arguments: text };
  if (open.isThought)
    return { id, type: 'reasoning', status, summary: status === 'in_progress' ? [] : [summaryOf(open)] };
  return { id, type: 'message', status, role: 'assistant', content: status === 'in_progress' ? [] : [partOf(open)] };
}

/** The items of a response, written one after another. Each method yields the events that describe its change. */
export class Output {
  readonly #items: object[] = [];
  #open: Open | undefined;
  /** Of tokens whose text is still held back. They are dropped if it turns out to be a call. */
  #held: readonly unknown[] = [];
  readonly #hasTextInIds: boolean;

  /** @param hasTextInIds see references.ts */
  constructor(hasTextInIds = false) {
    this.#hasTextInIds = hasTextInIds;
  }

  /** Those that are finished. */
  get items(): readonly object[] {
    return [...this.#items];
  }

  *addThought(delta: string): Iterable<object> {
    if (delta === '') return;
    const open: Open = this.#open?.isThought
      ? this.#open
      : { id: newId('rs'), isThought: true, text: '', logprobs: [] };
    if (open !== this.#open) {
      yield* this.#begin(open);
      yield this.#event('reasoning_summary_part.added', { summary_index: 0, part: summaryOf(open) });
    }
    open.text += delta;
    yield this.#event('reasoning_summary_text.delta', { summary_index: 0, delta });
  }

  *addText(delta: string, added: readonly unknown[]): Iterable<object> {
    const message = this.#open?.call === undefined && !this.#open?.isThought ? this.#open : undefined;
    const logprobs = [...this.#held, ...added];
    this.#held = delta === '' ? logprobs : [];
    if (delta === '') return;
    const open = message ?? (yield* this.#beginMessage());
    open.text += delta;
    for (const one of logprobs) open.logprobs.push(one);
    yield this.#event('output_text.delta', { content_index: 0, delta, logprobs });
  }

  *beginCall(id: string, name: string): Iterable<object> {
    yield* this.#begin({ id: newId('fc'), call: { call_id: id, name }, text: '', logprobs: [] });
  }

  *addArguments(delta: string): Iterable<object> {
    this.#held = [];
    if (delta === '' || this.#open?.call === undefined) return;
    this.#open.text += delta;
    yield this.#event('function_call_arguments.delta', { delta });
  }

  /** An empty answer is an empty message. */
  *end(status: Status): Iterable<object> {
    if (this.#open === undefined) yield* this.#beginMessage();
    yield* this.#close(status);
  }

  *#beginMessage(): Generator<object, Open> {
    const open = { id: newId('msg'), text: '', logprobs: [] };
    yield* this.#begin(open);
    yield this.#event('content_part.added', { content_index: 0, part: partOf(open) });
    return open;
  }

  *#begin(open: Open): Iterable<object> {
    yield* this.#close('completed');
    this.#open = open;
    yield { type: 'response.output_item.added', output_index: this.#items.length, item: itemOf(open, 'in_progress') };
  }

  *#close(status: Status): Iterable<object> {
    const open = this.#open;
    if (open === undefined) return;
    const { call, text, logprobs } = open;
    if (open.isThought) {
      yield this.#event('reasoning_summary_text.done', { summary_index: 0, text });
      yield this.#event('reasoning_summary_part.done', { summary_index: 0, part: summaryOf(open) });
    } else if (call === undefined) {
      yield this.#event('output_text.done', { content_index: 0, text, logprobs });
      yield this.#event('content_part.done', { content_index: 0, part: partOf(open) });
    } else yield this.#event('function_call_arguments.done', { name: call.name, arguments: text });
    const id = this.#hasTextInIds && call === undefined ? idWithText(open.id, text) : open.id;
    const item = itemOf({ ...open, id }, status);
    yield { type: 'response.output_item.done', output_index: this.#items.length, item };
    this.#items.push(item);
  }

  #event(type: string, fields: object): object {
    return { type: `response.${type}`, item_id: this.#open?.id, output_index: this.#items.length, ...fields };
  }
}
