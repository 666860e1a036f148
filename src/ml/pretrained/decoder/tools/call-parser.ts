import type { ToolCallDelta } from '../types.ts';
import { type ToolFormat, triggersOf } from './formats.ts';

interface Parsed {
  readonly text: string;
  readonly toolCalls: readonly ToolCallDelta[];
}

/** Splits a streamed answer into its text and its calls. It checks nothing, since a grammar has enforced the format. */
export class ToolCallParser {
  readonly #format: ToolFormat;
  readonly #triggers: ReturnType<typeof triggersOf>;
  readonly #isOnlyAtStart: boolean;
  #state: 'beforeCalls' | 'withoutCalls' | 'name' | 'arguments' = 'beforeCalls';
  /** What may be the start of the trigger, or the name so far. */
  #held = '';
  /** Characters of the format that are still to be skipped. */
  #skip = 0;
  #calls = 0;
  readonly #arguments = new JsonEnd();

  /** @param isJson whether the text is JSON, whose strings may contain the trigger */
  constructor(format: ToolFormat, isJson: boolean) {
    this.#format = format;
    this.#triggers = triggersOf(format);
    this.#isOnlyAtStart = isJson || format.isBare;
  }

  get hasCalls(): boolean {
    return this.#calls > 0;
  }

  push(more: string, isLast: boolean): Parsed {
    let text = '';
    const toolCalls: ToolCallDelta[] = [];
    for (const character of more) {
      if (this.#skip > 0) this.#skip -= 1;
      else if (this.#state === 'withoutCalls') text += character;
      else if (this.#state === 'beforeCalls') text += this.#readText(character);
      else if (this.#state === 'name') this.#readName(character, toolCalls);
      else this.#readArguments(character, toolCalls);
    }
    return { text: isLast && this.#state === 'beforeCalls' ? text + this.#held : text, toolCalls };
  }

  #readText(character: string): string {
    const { trigger, isBare } = this.#format;
    const text = this.#held + character;
    const read = isBare && this.#held !== '' ? text.replaceAll(/[ \n\t]/g, '') : text;
    const [begun, beforeName = ''] = this.#triggers.find(([one]) => one.startsWith(read)) ?? [];
    if (begun !== undefined) {
      this.#held = text;
      if (read === begun) this.#expect('name', beforeName.length);
      return '';
    }
    if (this.#isOnlyAtStart) this.#expect('withoutCalls', 0);
    else this.#held = trigger.startsWith(character) ? character : '';
    return text.slice(0, text.length - this.#held.length);
  }

  #readName(character: string, deltas: ToolCallDelta[]): void {
    if (character !== '"') this.#held += character;
    else {
      deltas.push({ index: this.#calls++, name: this.#held, arguments: '' });
      this.#expect('arguments', this.#format.afterName.length - 1);
    }
  }

  #readArguments(character: string, deltas: ToolCallDelta[]): void {
    const delta = deltas.pop() ?? { index: this.#calls - 1, arguments: '' };
    deltas.push({ ...delta, arguments: delta.arguments + character });
    if (this.#arguments.endsWith(character)) this.#expect('name', (this.#format.between ?? this.#format.end).length);
  }

  #expect(state: 'withoutCalls' | 'name' | 'arguments', skip: number): void {
    this.#state = state;
    this.#skip = skip;
    this.#held = '';
  }
}

/** Finds the ends of JSON objects. */
class JsonEnd {
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  endsWith(character: string): boolean {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (character === '"') this.#isInString = !this.#isInString;
    else if (this.#isInString) this.#isEscaped = character === '\\';
    else if (character === '{') this.#depth += 1;
    else if (character === '}') this.#depth -= 1;
    return this.#depth === 0;
  }
}
