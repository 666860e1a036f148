import { request } from 'undici';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/base/index.ts';
import { Broadcast } from '../../../src/ui/broadcast.ts';
import { type RunningPage, serveLocalPage } from '../../../src/ui/local-page.ts';
import { patient } from '../../time-limits.ts';

const states = new Broadcast();
let page: RunningPage;
beforeAll(async () => {
  page = await serveLocalPage({
    token: 'secret',
    port: 0,
    feeds: { state: states },
    viewer: {} as never,
    clock: systemClock,
  });
});
afterAll(() => page.close());

const get = async (path: string, headers: Readonly<Record<string, string>> = {}) => {
  const { statusCode, headers: said, body } = await request(new URL(path, page.url), { headers });
  return { code: statusCode, headers: said, text: await body.text() };
};

describe('the server of the page', () => {
  it('gives nothing without the token', async () => {
    for (const path of ['/', '/wrong/', '/wrong/live', '/secre/live', '/page/main.ts', '/style.css']) {
      expect((await get(path)).code, path).toBe(404);
    }
  });

  it('answers under names of this machine only, so that no other web page can read it by a name of its own', async () => {
    expect((await get('', { host: 'other.example' })).code).toBe(421);
    expect((await get('', { host: 'localhost:8400' })).code).toBe(200);
  });

  it('forbids scripts, styles and connections from elsewhere, and markup made by scripts', async () => {
    const { headers, text } = await get('');
    const policy = String(headers['content-security-policy']);
    expect(policy).toContain("default-src 'none'");
    expect(policy).toContain("require-trusted-types-for 'script'");
    expect(policy).not.toMatch(/unsafe|\*|https?:/);
    expect(text).not.toMatch(/https?:\/\//);
  });

  it('serves the modules of the page as JavaScript, and no other file', async () => {
    const { code, headers, text } = await get('page/main.ts');
    expect([code, headers['content-type']]).toEqual([200, 'text/javascript; charset=utf-8']);
    expect(text).not.toContain('import type');
    for (const path of ['page/..%2fserver.ts', 'page/%2e%2e%2fserver.ts', 'page/none.ts']) {
      expect((await get(path)).code, path).toBe(404);
    }
  });

  it('serves every file that the document and its modules refer to', async () => {
    const links = [...(await get('')).text.matchAll(/(?:href|src)="([^"#]+)"/g)];
    const urls = new Set(links.map(([, path]) => new URL(path!, page.url).href));
    for (const url of urls) {
      const { code, text } = await get(url);
      expect(code, url).toBe(200);
      for (const [, path] of text.matchAll(/ from '([^']+)';/g)) urls.add(new URL(path!, url).href);
    }
    const paths = [...urls].map((url) => url.slice(page.url.length));
    expect(paths).toEqual(expect.arrayContaining(['style.css', 'icon.svg', 'page/main.ts', 'page/duration.ts']));
  });

  it('sends the present state at once, and then each new one', async () => {
    states.send('state', '"first"');
    const signal = AbortSignal.timeout(patient(5000));
    const { body } = await request(new URL('live', page.url), { signal });
    let text = '';
    for await (const part of body) {
      text += part;
      if (text.includes('"first"') && !text.includes('"second"')) states.send('state', '"second"');
      if (text.includes('"second"')) break;
    }
    expect(text).toContain('event: state\ndata: "first"\n\nevent: state\ndata: "second"\n\n');
  });
});
