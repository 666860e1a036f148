import { execFileSync } from 'node:child_process';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../src/api/index.ts';
import { connect } from '../../src/client/cluster/connection.ts';
import { loadKubeConfig } from '../../src/client/cluster/find-kubeconfig.ts';
import { share } from '../../src/client/numbers.ts';
import { systemClock } from '../../src/lib/base/index.ts';
import type { Transport, TransportRequest } from '../../src/lib/kube/index.ts';
import { startPage } from '../../src/ui/index.ts';
import { apiServer } from '../apiserver/harness.ts';
import { Browser } from './browser.ts';
import { API_KEY, MARKUP, startModels } from './served-models.ts';

const stack = new AsyncDisposableStack();
const sent: TransportRequest[] = [];
let browser: Browser;
/** Sends the last request for a prediction again. */
let lastAnswer: () => Promise<{ predictions: [number[]]; version: { age: number } }>;
let serveAnother: (model: string) => Promise<unknown>;

beforeAll(async () => {
  const api = stack.adopt(apiServer(), (one) => one.close());
  const namespace = await api.namespace('models');
  const toValidator = await startModels(api, namespace, stack);
  const request: Transport['request'] = (one) => {
    sent.push(one);
    // A model with random weights could draw an empty answer.
    return toValidator({ ...one, ...(one.body && { body: one.body.replace('"stream":true', '$&,"temperature":0') }) });
  };
  lastAnswer = async () =>
    (await json((await toValidator({ ...sent.findLast(({ body }) => body)!, signal: stop.signal })).body)) as never;
  const stop = new AbortController();
  const config = await loadKubeConfig({ kubeconfig: api.kubeconfig }, { env: {}, folder: '/' });
  const { client } = stack.adopt(connect(config, namespace, stop.signal), ({ close }) => close());
  serveAnother = (name) => {
    const path = `/apis/${API_VERSION}/namespaces/${namespace}/models/${name}/status`;
    return api.call('PATCH', path, { status: { servedVersion: { cid: 'bafyother' } } }, 'application/merge-patch+json');
  };
  const page = await startPage({
    ...{ client, transport: { request } as Transport, cluster: 'test', namespace },
    ...{ readCurves: async () => [], clock: systemClock, random: Math.random, signal: stop.signal, port: 0 },
  });
  stack.defer(page.close);
  stack.defer(() => stop.abort());
  browser = await Browser.start(execFileSync('tools/browser.sh', { encoding: 'utf8' }).trim());
  stack.defer(() => browser.close());
  await browser.open(page.url, { width: 1280, height: 900, scheme: 'light' });
});
afterAll(() => stack.disposeAsync());

/** Acts in the card of a model. Each action waits for its element. */
function cardOf(model: string) {
  const use = async <T>(selector: string, member: string): Promise<T> => {
    const element = `document.querySelector('[aria-label="Model ${model}"] ${selector}')`;
    await browser.until(element);
    return browser.value<T>(`${element}.${member}`);
  };
  return {
    use,
    text: (selector: string) => use<string>(selector, 'innerText'),
    click: (selector: string) => use(selector, 'click()'),
    async type(selector: string, text: string): Promise<void> {
      await use(selector, 'focus()');
      await use(selector, 'select()');
      await browser.call('Input.insertText', { text });
    },
  };
}

it('lists the members of common rounds', async () => {
  const text = await cardOf('spans').text('.round-members');
  expect(text).toMatch(/Round 10 waits for south.*north\s+7 of 9\s+25.0 %\s+shortened in 2 rounds/s);
  expect(await cardOf('birds').use('.round-members', 'checkVisibility()')).toBe(false);
});

it('lists the workers of a model that has some', async () => {
  const text = await cardOf('spans').text('.workers');
  expect(text).toMatch(/1 of 1 connected, 12 tasks.*laptop\s+working\s+6\s+60\s+2030-01-31/s);
  expect(text).toContain(`dropped: ${MARKUP}`);
  expect(await cardOf('birds').use('.workers', 'checkVisibility()')).toBe(false);
});

it('shows the confusion matrix of the served version unasked, beside a baseline', async () => {
  const card = cardOf('birds');
  const rows = (await card.text('.matrix tbody')).replace(MARKUP, '');
  expect(rows.match(/\d+/g)?.reduce((sum, count) => sum + Number(count), 0)).toBe(300);
  expect(await card.text('.evaluation .panel p')).toMatch(
    /^The served version has accuracy 0\.[789]\d+ on 300 test rows\. Always answering “starling” gives 0\.[45]/,
  );
  expect(await card.text('.mistakes')).toContain(MARKUP);
  expect(browser.complaints).toEqual([]);
});

it('shows the residuals of a regression', async () => {
  const card = cardOf('spans');
  await card.click('.evaluation summary');
  expect(await card.use('.residuals', "querySelectorAll('circle').length")).toBe(15);
  expect(await card.text('.evaluation .panel')).toMatch(/80 % of the residuals are from -\d/);
});

it('predicts the class of a row, after it has said what is wrong with it', async () => {
  const card = cardOf('birds');
  await card.click('.try summary');
  await card.type('[type=number]', '79.5');
  await card.type('[list]', 'moon');
  await browser.press('Enter');
  expect(await card.text('.result [role=alert]')).toMatch(/"moon" for "home", which must be one of/);
  await card.type('[list]', 'wood');
  await browser.press('Enter');
  expect(await card.text('.result tbody th')).toBe(MARKUP);
});

it('names the version, has the digits of the command, and clears the answer when an input changes', async () => {
  const card = cardOf('birds');
  const { predictions, version } = await lastAnswer();
  expect(await card.text('.result tbody td')).toBe(share(Math.max(...predictions[0])));
  expect(await card.text('.result .hint')).toBe(`Version ${version.age} answered.`);
  await card.type('[type=number]', '30');
  expect(await card.text('.result')).toBe('');
});

it('clears the answer when another version is served', async () => {
  const card = cardOf('birds');
  await browser.press('Enter');
  await card.text('.result tbody');
  await serveAnother('birds');
  expect(await card.text('.result > .hint')).toBe('Another version answers now. Ask again.');
});

it('names a field that was left empty, and gives the empty form no answer', async () => {
  const card = cardOf('spans');
  await card.click('.try summary');
  await card.click('form button');
  expect(await card.text('.result [role=alert]')).toMatch(/^The row has no value at all/);
  await card.type('[list]', 'wood');
  await browser.press('Enter');
  expect(await card.text('.result strong')).toBe('Left empty, and filled in: kind.');
});

it('says how many numbers a list must have', async () => {
  const card = cardOf('digits');
  await card.click('.try summary');
  await card.type('textarea', '0,'.repeat(64));
  await card.click('form button');
  expect(await card.text('.result [role=alert]')).toBe('This model takes 64 numbers. Remove the comma at the end.');
});

it("takes the names and units of one validator's mapping, if they differ", async () => {
  const card = cardOf('mapped');
  await card.click('.try summary');
  const answerFor = async (span: string, home: string) => {
    await card.type('[type=number]', span);
    await card.type('[list]', home);
    await browser.press('Enter');
    return card.text('.result tbody');
  };
  const inModelTerms = await answerFor('60', 'wood');
  await card.use('.try select', 'focus()');
  await browser.press('ArrowRight');
  await card.text('form > .hint');
  expect(await card.text('.fields')).toMatch(/^millimetres/);
  expect(await answerFor('600', 'W')).toBe(inModelTerms);
});

it.each([
  ['bert-regression', /^Prediction: -?\d/],
  ['bert', /^\d+ numbers: -?\d/],
])('sends a text to %s', async (model, answer) => {
  const card = cardOf(model);
  await card.click('.try summary');
  await card.type('textarea', 'a cat');
  await card.click('form button');
  expect(await card.text('.result p')).toMatch(answer);
});

it('chats only with the typed API key, and stores it nowhere', async () => {
  const card = cardOf('llama');
  await card.click('.try summary');
  expect(await card.text('[role=alert]:not(:empty)')).toBe('Type the right API key of model llama.');
  await card.type('.key input', API_KEY);
  await card.click('.try button');
  await card.type('textarea', '<img>');
  await card.click('form button');
  const content = await card.use('[aria-busy=false] .assistant', 'textContent');
  expect(content).not.toBe('');
  await card.type('textarea', 'More');
  await browser.press('Enter');
  await card.text('[aria-busy=false]');
  expect(JSON.parse(String(sent.findLast(({ path }) => path.includes('/chat/'))?.body)).messages).toEqual([
    { role: 'user', content: '<img>' },
    { role: 'assistant', content },
    { role: 'user', content: 'More' },
  ]);
  expect(await browser.value('localStorage.length + sessionStorage.length + document.cookie.length')).toBe(0);
});

it('lets a model without a chat template continue a text', async () => {
  const card = cardOf('gpt2');
  await card.click('.try summary');
  await card.type('textarea', 'Once');
  await browser.press('Enter');
  expect(await card.use('[aria-busy=false] .assistant', 'textContent')).not.toBe('');
  expect(sent.some(({ path }) => path.endsWith('/v1/completions'))).toBe(true);
});

it('has taken none of this for markup, and fits a phone', async () => {
  expect(await browser.value("document.querySelectorAll('main img').length")).toBe(0);
  await browser.resize({ width: 360, height: 740, scheme: 'dark' });
  await browser.until('document.documentElement.scrollWidth === 360');
});
