/** A conversation with a language model. A model without a chat template continues each message by itself. */
import type { ModelMetadata } from '../page-state.ts';
import { type Ask, messageOf } from './ask.ts';
import { el } from './dom.ts';

/** For a model without a chat template, which would go on until its context is full. */
const COMPLETION_TOKENS = 256;

interface Turn {
  readonly role: 'user' | 'assistant';
  readonly content: string;
}

export function makeChat(ask: Ask, { contextLength = COMPLETION_TOKENS }: ModelMetadata): HTMLElement {
  const log = el('div', { class: 'turns', role: 'log' });
  const problem = el('p', { role: 'alert' });
  const message = el('textarea', { rows: 2, required: true });
  const send = el('button', {}, 'Send');
  const stop = el('button', { type: 'button', hidden: true }, 'Stop');
  const clear = el('button', { type: 'button' }, 'New chat');
  const form = el(
    'form',
    {},
    log,
    problem,
    el('label', {}, 'Message', message),
    el('div', { class: 'buttons' }, send, clear, stop),
  );
  let history: readonly Turn[] = [];
  let running: AbortController | undefined;

  const setRunning = (next: AbortController | undefined): void => {
    running = next;
    stop.hidden = next === undefined;
    for (const button of [send, clear]) button.hidden = next !== undefined;
    log.ariaBusy = String(next !== undefined);
  };
  // A Model that signs every answer needs a seed.
  const streamed = () => ({ stream: true, seed: Math.floor(Math.random() * 2 ** 32) });
  const answerTo = (turn: Turn, signal: AbortSignal): Promise<Response> =>
    ask('chat', { input: { messages: [...history, turn], ...streamed() }, signal }).catch((error: Error) => {
      if (error.cause === 'context_length_exceeded' && history.length > 0)
        throw new Error('The conversation is too long for this model. Begin a new chat.');
      if (error.cause !== 'no_chat_template') throw error;
      const tokens = Math.min(COMPLETION_TOKENS, Math.ceil(contextLength / 4));
      return ask('completions', { input: { prompt: turn.content, max_tokens: tokens, ...streamed() }, signal });
    });

  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (running !== undefined) return;
    const request = new AbortController();
    const turn: Turn = { role: 'user', content: message.value };
    const answer = new Text();
    const exchange = el('div', {}, el('p', { class: 'user' }, turn.content), el('p', { class: 'assistant' }, answer));
    setRunning(request);
    log.append(exchange);
    problem.textContent = '';
    message.value = '';
    message.focus();
    try {
      for await (const piece of piecesOf(await answerTo(turn, request.signal))) answer.appendData(piece);
    } catch (error) {
      if (!request.signal.aborted) problem.textContent = messageOf(error);
      if (answer.length === 0) exchange.remove();
    }
    if (exchange.isConnected) history = [...history, turn, { role: 'assistant', content: answer.data }];
    else message.value ||= turn.content;
    setRunning(undefined);
  });
  message.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    form.requestSubmit();
  });
  stop.addEventListener('click', () => running?.abort());
  clear.addEventListener('click', () => {
    history = [];
    for (const part of [log, problem]) part.replaceChildren();
  });
  return form;
}

/** The text in server-sent events of OpenAI's format. */
async function* piecesOf({ body }: Response): AsyncGenerator<string> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ; ) {
    const part = await reader?.read().catch(() => undefined);
    if (part?.value === undefined) throw new Error('The connection was closed before the answer was complete.');
    const lines = (rest + part.value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines.filter((one) => one.startsWith('data: '))) {
      if (line === 'data: [DONE]') return;
      const { error, choices } = JSON.parse(line.slice('data: '.length));
      if (error !== undefined) throw new Error(error.message);
      yield choices[0]?.delta?.content ?? choices[0]?.text ?? '';
    }
  }
}
