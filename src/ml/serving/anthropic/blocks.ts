import { jsonObjectIn } from '../routing/messages.ts';

type Head =
  | { readonly type: 'text' | 'thinking' }
  | { readonly type: 'tool_use'; readonly id: string; readonly name: string };

/** Nobody checks the signature of a thought. A call that `max_tokens` has cut off has no input. */
function blockOf(head: Head, text: string): object {
  if (head.type === 'tool_use') return { ...head, input: jsonObjectIn(text) ?? {} };
  return head.type === 'text' ? { ...head, text } : { ...head, thinking: text, signature: '' };
}

const DELTAS: Readonly<Record<Head['type'], (text: string) => object>> = {
  text: (text) => ({ type: 'text_delta', text }),
  thinking: (thinking) => ({ type: 'thinking_delta', thinking }),
  tool_use: (json) => ({ type: 'input_json_delta', partial_json: json }),
};

/** The content of a message, written block after block. Each method yields the events that describe its change. */
export class Blocks {
  readonly finished: object[] = [];
  #open: { readonly head: Head; text: string } | undefined;

  *begin(head: Head): Iterable<object> {
    yield* this.end();
    this.#open = { head, text: '' };
    yield { type: 'content_block_start', index: this.finished.length, content_block: blockOf(head, '') };
  }

  *add(type: Head['type'], text: string): Iterable<object> {
    if (text === '') return;
    if (type !== 'tool_use' && this.#open?.head.type !== type) yield* this.begin({ type });
    if (this.#open?.head.type !== type) return;
    this.#open.text += text;
    yield { type: 'content_block_delta', index: this.finished.length, delta: DELTAS[type](text) };
  }

  *end(): Iterable<object> {
    if (this.#open === undefined) return;
    yield { type: 'content_block_stop', index: this.finished.length };
    this.finished.push(blockOf(this.#open.head, this.#open.text));
    this.#open = undefined;
  }
}
