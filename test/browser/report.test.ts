import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { pageOf } from '../../src/cli/network/report/page/page.ts';
import { HOSTILE, madeUpStudy } from '../unit/cli/network/report/made-up-study.ts';
import { Browser } from './browser.ts';

/** The titles in the outline that Chromium makes of the headings on the pages of a PDF. */
const outlineOf = (pdf: Buffer): string[] =>
  [...pdf.toString('latin1').matchAll(/\/Title \((.*)\)/g)].map(([, title = '']) => title);

it('shows the report of a study without a request, with hostile text as text, and prints all its sections', async () => {
  const page = pageOf(await madeUpStudy({ text: HOSTILE }));
  const requests: unknown[] = [];
  const server = createServer(({ url }, response) => {
    requests.push(url);
    response.setHeader('content-type', 'text/html').end(page);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const browser = await Browser.start(execFileSync('tools/browser.sh', { encoding: 'utf8' }).trim());
  onTestFinished(() => browser.close());

  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  await browser.open(url, { width: 360, height: 740, scheme: 'dark' });
  await browser.until(`document.querySelector('#appendix') && document.readyState === 'complete'`);
  expect(browser.complaints).toEqual([]);
  expect(await browser.value(`document.querySelectorAll('script, img, link, a, [src], [href], [style]').length`)).toBe(
    0,
  );
  expect(await browser.value('document.body.innerText')).toContain('<script>window.broken=1</script>');
  expect(await browser.value(`getComputedStyle(document.querySelector('.proven')).color`)).toBe('rgb(255, 255, 255)');
  expect(await browser.value('document.documentElement.scrollWidth')).toBe(360);

  const { data } = await browser.call('Page.printToPDF', { generateDocumentOutline: true, generateTaggedPDF: true });
  const outline = outlineOf(Buffer.from(data, 'base64')).join('\n');
  const sections = [
    'Summary',
    '1. The agreement',
    'Earlier agreements',
    '2. Model sepsis',
    'What was agreed',
    'The final version',
    'Results',
    'Who took part',
    'Curves',
    '3. What has left this site',
    'In files',
    '4. Checking this report',
    '5. Appendix',
    'Keys and signatures',
  ];
  expect(sections.filter((title) => !outline.includes(title))).toEqual([]);

  // Even markup that got into the page could neither run nor load anything.
  await browser.value(`new Promise((done) => {
    document.body.insertAdjacentHTML('beforeend', ${JSON.stringify(HOSTILE)});
    document.querySelector('img').addEventListener('error', done);
  })`);
  expect(await browser.value('window.broken')).toBeUndefined();
  expect(requests).toEqual(['/']);
});
