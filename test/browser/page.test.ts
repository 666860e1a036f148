import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { API_VERSION } from '../../src/api/index.ts';
import { connect as connectTo } from '../../src/client/cluster/connection.ts';
import { loadKubeConfig } from '../../src/client/cluster/find-kubeconfig.ts';
import { ProxyForbidden } from '../../src/client/pod/exchange.ts';
import { silent, systemClock } from '../../src/lib/base/index.ts';
import { type CurvePoint, type ReadCurves, type RunningPage, startPage, startSharedPage } from '../../src/ui/index.ts';
import { apiServer, type TestApi } from '../apiserver/harness.ts';
import { patient } from '../time-limits.ts';
import { badExportStatus, condition, HOSTILE_FILE } from '../unit/cli/fleet/objects.ts';
import { Browser, type Screen } from './browser.ts';
import { creatorIn, makeUp } from './made-up-fleet.ts';

/** Would run if anything took it for markup. */
const markup = '<img src=x onerror="window.broken=1"><script>window.broken=1</script>';
const desk: Screen = { width: 1280, height: 900, scheme: 'light' };
const phone: Screen = { width: 360, height: 740, scheme: 'dark' };
const stop = new AbortController();
const closing: (() => Promise<void>)[] = [];

let api: TestApi;
let browser: Browser;
let large: RunningPage;

/** Serves the page for a namespace, as `murmur ui` does, with curves that no validator has to be asked for. */
async function serve(
  namespace: string,
  pointAt = (part: number): CurvePoint => [part * 100_000, part, 1 - part],
  readCurves?: ReadCurves,
): Promise<RunningPage> {
  const config = await loadKubeConfig({ kubeconfig: api.kubeconfig }, { env: {}, folder: '/' });
  const { client, transport, close } = connectTo(config, namespace, stop.signal);
  const points = Array.from({ length: 100 }, (_, index) => pointAt(index / 100));
  const page = await startPage({
    client,
    transport,
    cluster: markup,
    namespace,
    readCurves: readCurves ?? (async () => [{ validator: markup, points }]),
    clock: systemClock,
    random: Math.random,
    signal: stop.signal,
    port: 0,
    ...(readCurves && { intervals: { stateMs: 100, checkMs: 4000, curvesMs: 200 } }),
  });
  closing.push(page.close, close);
  return page;
}

beforeAll(async () => {
  api = apiServer();
  const program = execFileSync('tools/browser.sh', { encoding: 'utf8' }).trim();
  const namespace = await api.namespace('page');
  [browser] = await Promise.all([
    Browser.start(program),
    makeUp(api, namespace, { validators: 1000, broken: ['flock-500'], text: markup }),
  ]);
  large = await serve(namespace);
});
afterAll(async () => {
  await browser?.close();
  stop.abort();
  for (const close of closing) await close();
  await api.close();
});

const isShown = "document.querySelectorAll('.flock .dot').length === 1000";

describe('the page, with 1000 validators', () => {
  it('shows them and what needs attention, and takes no text for markup', async () => {
    await browser.open(large.url, desk);
    await browser.until(isShown);
    await browser.until("document.querySelector('.chart .mean')");
    expect(await browser.value("document.querySelector('h1').textContent")).toBe('One problem needs attention.');
    expect(await browser.value("document.querySelector('.problems').textContent")).toContain(markup);
    expect(await browser.value("document.querySelectorAll('main img, main script').length")).toBe(0);
    expect(await browser.value('window.broken')).toBeUndefined();
    expect(browser.complaints).toEqual([]);
  });

  it('draws a choice without a delay that can be felt', async () => {
    const spent = `(() => {
      const flock = document.querySelector('.flock');
      const times = [];
      for (let turn = 0; turn < 20; turn += 1) {
        const begun = performance.now();
        flock.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowRight' }));
        document.body.getBoundingClientRect();
        times.push(performance.now() - begun);
      }
      return times.sort((a, b) => a - b)[10];
    })()`;
    expect(await browser.value<number>(spent)).toBeLessThan(patient(60));
  });

  it('can be used with the keyboard alone', async () => {
    await browser.open(large.url, desk);
    await browser.until(isShown);
    await browser.press('Tab');
    expect(await browser.value('document.activeElement.textContent')).toBe('Skip to the list of validators');
    await browser.press('Tab');
    expect(await browser.value('document.querySelector(document.activeElement.hash).ariaLabel')).toBe('Model digits');
    await browser.press('Tab');
    expect(await browser.value('document.activeElement.role')).toBe('slider');
    await browser.press('End');
    expect(await browser.value("document.querySelector('.details h3').textContent")).toBe('flock-999');
    expect(await browser.value("document.activeElement.getAttribute('aria-valuetext')")).toMatch(
      /^flock-999: ready, accuracy 0\.9\d\d, reputation/,
    );
    await browser.press('Tab');
    await browser.press('Enter');
    expect(await browser.value("document.querySelector('.details h3').textContent")).toBe('All validators');
    expect(await browser.value('document.activeElement.role')).toBe('slider');
  });

  it('takes the focus from the list to the details, and back', async () => {
    await browser.value("document.querySelector('.list tbody button').focus()");
    await browser.press('Enter');
    expect(await browser.value('document.activeElement.textContent')).toBe('Show all');
    await browser.press('Enter');
    expect(await browser.value('document.activeElement.textContent')).toBe('flock-500');
  });

  it('names every control for screen readers', async () => {
    const { nodes } = await browser.call('Accessibility.getFullAXTree');
    const controls = ['button', 'slider', 'searchbox', 'radio', 'link', 'image'];
    // biome-ignore lint/suspicious/noExplicitAny: a node of the browser's accessibility tree
    const found = nodes.filter((node: any) => !node.ignored && controls.includes(node.role?.value));
    expect(found.length).toBeGreaterThan(10);
    // biome-ignore lint/suspicious/noExplicitAny: see above
    expect(found.filter((node: any) => !node.name?.value).map((node: any) => node.role.value)).toEqual([]);
  });

  it('fits a phone, and is dark if the system is', async () => {
    const light = await browser.value('getComputedStyle(document.body).backgroundColor');
    await browser.resize(phone);
    await browser.until('document.querySelector(".flock svg").clientWidth < 360');
    expect(await browser.value('getComputedStyle(document.body).backgroundColor')).not.toBe(light);
    expect(await browser.value('document.documentElement.scrollWidth')).toBe(360);
  });
});

const titleIs = (title: string) => browser.until(`document.querySelector('h1').textContent === '${title}'`);
const patchStatus = (namespace: string, status: object) =>
  api.call(
    'PATCH',
    `/apis/${API_VERSION}/namespaces/${namespace}/models/digits/status`,
    { status },
    'application/merge-patch+json',
  );

it('says that the operator is away and how old the figures are, until it is back', async () => {
  const namespace = await api.namespace('page');
  const heartbeatOf = (age: number) => ({ time: new Date(Date.now() - age).toISOString(), intervalSeconds: 15 });
  await makeUp(api, namespace, { validators: 2, status: { heartbeat: heartbeatOf(7_200_000) } });
  await browser.open((await serve(namespace)).url, desk);
  await titleIs('The operator is away.');
  expect(await browser.value('document.body.innerText')).toMatch(/Out of date.*the state of 2 h ago/s);
  await patchStatus(namespace, { heartbeat: heartbeatOf(0) });
  await titleIs('digits has reached its target.');
});

it('notices a connection that has stalled, and makes another', async () => {
  const namespace = await api.namespace('page');
  await makeUp(api, namespace, { validators: 2 });
  // The page's timers are collected, so that the test can let them run out.
  const source = `window.timers = new Map(); let last = 0;
    window.setTimeout = (run) => (timers.set(++last, run), last); window.clearTimeout = (id) => timers.delete(id);`;
  const { identifier } = await browser.call('Page.addScriptToEvaluateOnNewDocument', { source });
  await browser.open((await serve(namespace)).url, desk);
  await titleIs('digits has reached its target.');
  await browser.call('Page.removeScriptToEvaluateOnNewDocument', { identifier });
  const first = await browser.value<number>('[...timers.keys()][0]');
  await browser.until(`!timers.has(${first})`);
  const runOut = `[...timers.values()].forEach((run) => run()), document.querySelector('h1').textContent`;
  expect(await browser.value(runOut)).toBe('Not connected.');
  await titleIs('digits has reached its target.');
});

it('gives a new Model nothing of a deleted one of the same name', async () => {
  const namespace = await api.namespace('page');
  await makeUp(api, namespace, { validators: 2 });
  const firstReading = Promise.withResolvers<void>();
  const read = async () => {
    firstReading.resolve();
    return [];
  };
  await browser.open((await serve(namespace, undefined, read)).url, desk);
  // A curve needs two points, so the first status must have been seen.
  await firstReading.promise;
  await patchStatus(namespace, { accuracy: '0.96' });
  await browser.until("document.querySelector('.chart .mean')");
  await api.call('DELETE', `/apis/${API_VERSION}/namespaces/${namespace}/models/digits`);
  const spec = { data: { source: { builtin: 'digits' }, classes: 10 } };
  await creatorIn(api, namespace)('models', 'digits', 'Model', spec, { loss: '2.3' });
  await browser.until("document.querySelector('.chart .hint')?.textContent === 'No measurements yet.'");
  await patchStatus(namespace, { loss: '2.2' });
  await browser.until("document.querySelector('.choice [value=loss]').checkVisibility()");
  expect(await browser.value("document.querySelector('.chart .mean')")).toBeNull();
});

it('names the Model of the figures of validators, shows the sites of code, and opens at a linked card', async () => {
  const namespace = await api.namespace('page');
  await makeUp(api, namespace, { validators: 2 });
  const sites = [{ name: 'flock-0', rows: 1200, metrics: { dice: '0.8123' } }];
  const status = { observedGeneration: 1, code: { round: 3, sites } };
  await creatorIn(api, namespace)('models', 'scans', 'Model', { code: { runtime: 'local' } }, status);
  await browser.open(`${(await serve(namespace)).url}#card-of-scans`, desk);
  await browser.until("Math.abs(document.querySelector('#card-of-scans').getBoundingClientRect().top) < 100");
  const textOf = (selector: string) => browser.value<string>(`document.querySelector('${selector}').innerText`);
  expect(await textOf('#card-of-scans .sites')).toMatch(/Rows\s+dice\s+flock-0\s+1\s200\s+0\.812/);
  expect(await textOf('.list')).toMatch(/Model\s+Accuracy.*flock-0\s+ready\s+digits/s);
});

it('follows what happens in the cluster', async () => {
  const namespace = await api.namespace('page');
  const page = await serve(namespace);
  await browser.open(page.url, desk);
  await browser.until("document.querySelector('h1').textContent === 'Nothing runs here yet.'");
  await makeUp(api, namespace, { validators: 4 });
  await browser.until("document.querySelector('h1').textContent === 'digits has reached its target.'");
  await browser.until("document.querySelectorAll('.flock .dot.ready').length === 4");
});

it('begins with why a Model has not begun, and asks for a permission only if it is missing', async () => {
  const namespace = await api.namespace('page');
  const conditions = [condition('Ready', 'False', 'InProgress', 0, markup)];
  await makeUp(api, namespace, {
    validators: 3,
    status: { conditions, updates: 0, accuracy: undefined, loss: undefined, version: undefined },
  });
  let isAllowed = true;
  const page = await serve(namespace, undefined, async () =>
    isAllowed ? [] : Promise.reject(new ProxyForbidden('get', namespace)),
  );
  await browser.open(page.url, desk);
  await browser.until("document.querySelector('.chart .hint')?.textContent === 'No measurements yet.'");
  const line = await browser.value<string>("document.querySelector('.overview li').innerText");
  expect(line).toMatch(/^digits\s+has not begun to learn/);
  expect(line).toContain(markup);
  isAllowed = false;
  await browser.until("document.querySelector('.chart .hint').textContent.includes('pods/proxy')");
});

it('shows a regression with its served version, and no accuracy', async () => {
  const namespace = await api.namespace('page');
  await makeUp(api, namespace, { validators: 4, isRegression: true, text: markup });
  const page = await serve(namespace, (part) => {
    const loss = 0.14 + 2 * Math.exp(-20 * part);
    return [
      part * 100_000,
      null,
      loss,
      { r2: 1 - loss, rmse: 135_000 * Math.sqrt(loss), mae: 93_000 * Math.sqrt(loss) },
    ];
  });
  await browser.open(page.url, desk);
  await browser.until("document.querySelector('h1').textContent === 'digits has stopped improving.'");
  await browser.until("document.querySelector('.chart .mean')");
  const text = await browser.value<string>("document.querySelector('main').innerText");
  expect(text).not.toMatch(/accuracy|NaN/i);
  expect(text).toContain('R² 0.874, RMSE 48\u202f200');
  expect(text).toContain(`The learning rate is 0.3. ${markup}`);
  expect(await browser.value("document.querySelector('.choice').innerText.match(/R²|RMSE|MAE|Loss|F1/g)")).toEqual([
    'R²',
    'RMSE',
    'MAE',
    'Loss',
  ]);
  await browser.value("document.querySelector('.choice [value=rmse]').click()");
  expect(await browser.value("document.querySelector('.chart svg').getAttribute('aria-label')")).toMatch(
    /^RMSE of digits/,
  );
  await browser.resize(phone);
  await browser.until('document.documentElement.scrollWidth === 360');
});

it('shows the served version first after a bad export, marks it on the curve, and lists the stored versions', async () => {
  const namespace = await api.namespace('page');
  await makeUp(api, namespace, { validators: 4, status: badExportStatus('heldBack') });
  const page = await serve(namespace, (part) => [part * 100_000, part < 0.4 ? 0.85 : 0.43, 0.5, {}, part * 3200]);
  await browser.open(page.url, desk);
  await browser.until("document.querySelector('.chart circle.served')");
  const textOf = (selector: string) => browser.value<string>(`document.querySelector('${selector}').innerText`);
  expect(await textOf('.score')).toMatch(/^0\.860\s+accuracy of version 1000, target 0\.95$/);
  expect(await textOf('.standing')).toBe('answers, but a new version is held back');
  expect(await textOf('.problems')).toContain('needs 0.680');
  expect(await browser.value("document.querySelector('.chart svg').getAttribute('aria-label')")).toMatch(
    /Marked: target 0\.95, served version 1000, held-back version 3000$/,
  );
  const rows = (await textOf('.history tbody')).replace(HOSTILE_FILE, 'FILE').replace(/\s+/g, ' ');
  expect(rows).toMatch(
    /^3000 held back, best, newest .*FILE 9f2c01ab77e0 0\.440 0\.701 4 1000 served – 41d8\w+ 0\.860 0\.326 3 500 /,
  );
  expect(await textOf('.rollback code')).toBe(`murmur rollback digits --to 500 --namespace ${namespace}`);
  expect(await browser.value("document.querySelectorAll('main img').length")).toBe(0);
  await browser.resize(phone);
  await browser.until('document.documentElement.scrollWidth === 360');
});

it('shows the owners and the jobs of a joint network, and takes no text of theirs for markup', async () => {
  const namespace = await api.namespace('page');
  await makeUp(api, namespace, { validators: 4, isJoint: true, text: markup });
  await browser.open((await serve(namespace)).url, desk);
  await browser.until("document.querySelector('.owners table')");
  const text = await browser.value<string>("document.querySelector('.owners').innerText");
  expect(text).toMatch(/south\s+1\s+2 of 3\s+now\s+west\s+1\s+0 of 3\s+\d+ min/);
  expect(text).toMatch(/Alone\s+Together\s+Weights\s+north\s+0\.881\s+0\.957\s+in training/);
  expect(text).toContain(`west: Its port is closed. ${markup}`);
  expect(text).toContain('murmur network approve abababababab --network default');
  const market = await browser.value<string>("document.querySelector('.market').innerText");
  expect(market).toContain(
    'Earned 12.3456 <img src=x>. Period 4, last statement for 3. The gas account has 0.0001234 ether.',
  );
  expect(market).toMatch(/1: Training\s+250\.5\s+1\s200\s+12\.3456/);
  expect(market).toContain(`Job 2: Its price is too low. ${markup}`);
  expect(await browser.value("document.querySelector('.problems h2').textContent")).toBe('OwnerUnreachable');
  expect(await browser.value("document.querySelectorAll('main img, main script').length")).toBe(0);
  await browser.resize(phone);
  await browser.until('document.documentElement.scrollWidth === 360');
});

it('shows the sums of a secure sum, and no table of the figures of other owners', async () => {
  const namespace = await api.namespace('page');
  const summed = {
    rows: 900,
    endedBy: [markup],
    tested: { rows: 200, metrics: { accuracy: '0.85' }, alone: { accuracy: '0.8' } },
  };
  const status = { commonRounds: { round: 9, members: [{ name: 'south', rounds: 9 }], final: true, summed } };
  await makeUp(api, namespace, {
    validators: 4,
    isJoint: true,
    learning: { commonRounds: {}, secureSum: true },
    status,
  });
  await browser.open((await serve(namespace)).url, desk);
  await browser.until("document.querySelector('.owners table') && document.querySelector('.round-members p')");
  const textOf = (selector: string) => browser.value<string>(`document.querySelector('${selector}').innerText`);
  expect(await textOf('.owners')).toMatch(/Weights\s+north[^\n]*\s+The secure sum of digits hides the results/);
  expect(await textOf('.round-members')).toMatch(
    /9 rounds with a secure sum over 900 training rows.*200 test rows of all owners: accuracy 0.85 \(alone 0.8\)/s,
  );
  expect(await browser.value("document.querySelectorAll('.round-members table, main img').length")).toBe(0);
});

it('lets people sign in where it is served by the operator', async () => {
  const namespace = await api.namespace('page');
  await makeUp(api, namespace, { validators: 4 });
  const page = await startSharedPage({
    cluster: await loadKubeConfig({ kubeconfig: api.kubeconfig }, { env: {}, folder: '/' }),
    listen: { host: '127.0.0.1', port: 0 },
    namespace: 'default',
    readCurves: () => async () => [],
    clock: systemClock,
    random: Math.random,
    log: silent,
  });
  closing.push(page.close);
  const enter = async (name: string, text: string): Promise<void> => {
    await browser.value(`document.querySelector('.sign-in [name=${name}]').value = ${JSON.stringify(text)}`);
  };
  await browser.open(page.url, phone);
  await browser.until("document.activeElement.name === 'token'");
  await enter('token', 'wrong');
  await browser.press('Enter');
  await browser.until("document.querySelector('.answer').textContent.startsWith('The cluster rejects this token.')");
  await enter('token', api.token);
  await enter('namespace', namespace);
  await browser.press('Enter');
  await browser.until("document.querySelectorAll('.flock .dot.ready').length === 4");
  expect(await browser.value('location.pathname')).toBe(`/${namespace}/`);
  expect(await browser.value('document.cookie')).toBe('');
  expect(await browser.value('document.documentElement.scrollWidth')).toBe(360);
});
