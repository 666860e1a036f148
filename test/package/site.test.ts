import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Browser } from '../browser/browser.ts';

const stack = new AsyncDisposableStack();
let browser: Browser;
let url: string;

beforeAll(async () => {
  const { stdout } = await promisify(execFile)('make', ['docs']);
  const [program = '', ...words] = /run: (.*)/.exec(stdout)![1]!.split(' ');
  const server = spawn(program, [...words, '0'], { stdio: ['ignore', 'pipe', 'inherit'] });
  stack.defer(() => void server.kill());
  url = /http:\/\/127\.0\.0\.1:\d+\//.exec(String(await once(server.stdout, 'data')))![0];
  browser = await Browser.start(execFileSync('tools/browser.sh', { encoding: 'utf8' }).trim());
  stack.defer(() => browser.close());
});
afterAll(() => stack.disposeAsync());

async function open(page: string): Promise<void> {
  await browser.open(url + page, { width: 1280, height: 900, scheme: 'light' });
  await browser.until(`location.href === '${url + page}' && document.querySelector('#app').__vue_app__`);
}

/** The addresses that the search offers for a question, the best first. */
async function search(question: string): Promise<readonly string[]> {
  await browser.press('/');
  await browser.until(`document.activeElement.id === 'localsearch-input'`);
  await browser.call('Input.insertText', { text: question });
  await browser.until(`document.querySelector('a.result')`);
  return browser.value(`[...document.querySelectorAll('a.result')].map((link) => link.getAttribute('href'))`);
}

/** Each question is asked on a page that was loaded anew. */
let visits = 0;
async function ask(question: string): Promise<readonly string[]> {
  await open(`?${visits++}`);
  return search(question);
}

it('begins the sidebar with the three paths', async () => {
  await open('');
  const groups = await browser.value<string[]>(
    `[...document.querySelectorAll('.VPSidebar h2')].map((h) => h.innerText)`,
  );
  expect(groups.slice(0, 3)).toEqual(['If you run the cluster', 'If you train models', 'If you answer for the data']);
});

it.each([
  ['how do I install with helm', '/operations/install.html'],
  ['restore a backup', '/operations/backup.html'],
  ['which ports must be open', '/guides/firewalls.html'],
  ['pod is pending', '/operations/troubleshooting.html'],
  ['air-gapped install', '/operations/install.html'],
  ['prometheus alerts', '/operations/monitoring.html'],
  ['how do I run my Flower app', '/guides/flower.html'],
  ['train with my own PyTorch script', '/guides/own-code.html'],
  ['change hyperparameters', '/guides/train.html'],
  ['German Excel csv semicolon', '/guides/tables.html'],
  ['download the model', '/guides/export.html'],
  ['what data leaves our site', '/guides/who-learns-what.html'],
  ['how do we withdraw from a study', '/guides/who-learns-what.html'],
  ['differential privacy study table', '/guides/studies.html'],
  ['deleted model by mistake', '/operations/backup.html'],
  ['differential privacy', '/guides/privacy.html'],
  ['verify the report of a study', '/guides/study-report.html'],
])('answers "%s" with %s among the first three results', async (question, page) => {
  expect((await ask(question)).slice(0, 3).map((address) => address.split('#')[0])).toContain(page);
});

it.each(['rejected decision consequences', 'protocols'])(
  'finds no decision and no protocol for "%s"',
  async (words) => {
    expect((await ask(words)).filter((address) => /^\/adr\/|protocols?\.html/.test(address))).toEqual([]);
  },
);

it('shows a manifest that a page links to', async () => {
  await open('pretrained/');
  await browser.value(`document.querySelector('main a[href*="embeddings.yaml"]').click()`);
  await browser.until(`document.querySelector('h1').innerText.includes('manifests/embeddings.yaml')`);
  expect(await browser.value(`document.querySelector('main pre').innerText`)).toContain('kind: Model');
});

it('copies commands without their prompt and their output', async () => {
  await open('guides/ui.html');
  const copied = await browser.value(`new Promise((resolve) => {
    navigator.clipboard.writeText = async (text) => resolve(text);
    document.querySelector('button.copy').click();
  })`);
  expect(copied).toBe('murmur ui --namespace default');
});

it('draws a diagram at its full size, within the column', async () => {
  await open('how-it-works.html');
  await browser.until(`document.querySelector('.diagram svg')`);
  expect(await browser.value(`document.querySelector('.diagram svg').getScreenCTM().a`)).toBeCloseTo(1);
  const spare = `((box) => box.clientWidth - box.scrollWidth)(document.querySelector('.diagram'))`;
  expect(await browser.value(spare)).toBe(0);
});

it('draws a diagram and searches, without an error and without another host', async () => {
  await open('how-it-works.html');
  await browser.until(`document.querySelector('.diagram svg')?.textContent.includes('operator')`);
  await search('keys');
  await browser.until(`document.querySelector('.result .excerpt mark')`);
  const loaded = await browser.value<string[]>(`performance.getEntriesByType('resource').map(({ name }) => name)`);
  expect(new Set(loaded.map((address) => new URL('/', address).href))).toEqual(new Set([url]));
  expect(browser.complaints).toEqual([]);
});
