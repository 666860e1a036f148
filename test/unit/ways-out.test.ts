/** A new route fails here until test/scenario/markers/ways-out.ts says who may get it. The marker test then calls it. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { gzipSync } from 'node:zlib';
import { encode } from '@ipld/dag-cbor';
import type { FastifyInstance } from 'fastify';
import { expect, it, onTestFinished } from 'vitest';
import { serveHttp } from '../../src/operator/http.ts';
import { serveLocalPage } from '../../src/ui/local-page.ts';
import { sharedPage } from '../../src/ui/shared-page.ts';
import { createCodeServer } from '../../src/validator/code/server.ts';
import { markedTable, markersIn } from '../scenario/markers/markers.ts';
import { OTHER_LISTENERS, SERVERS } from '../scenario/markers/ways-out.ts';
import { read, sources } from './imports.ts';
import { Flock } from './validator/flock.ts';

/** Collects the routes of each server that is made from now on, by the file that makes it. */
function watchServers(): Record<string, string[]> {
  const servers: Record<string, string[]> = {};
  const onServer = (message: unknown): void => {
    const files = [...(new Error().stack ?? '').matchAll(/\/(src\/[^:]+):/g)].map(([, file]) => file!);
    const maker = files.find((file) => !(file in OTHER_LISTENERS)) ?? '';
    servers[maker] ??= [];
    (message as { fastify: FastifyInstance }).fastify.addHook('onRoute', ({ method, url }) => {
      if (method !== 'HEAD') servers[maker]?.push(`${method} ${url}`);
    });
  };
  subscribe('fastify.initialization', onServer);
  onTestFinished(() => void unsubscribe('fastify.initialization', onServer));
  return servers;
}

it('each route of each server is classified', async () => {
  const servers = watchServers();
  // Without a charter, it loads no Model and dials nobody.
  await using flock = await Flock.make();
  await flock.start(await flock.hatch('alone'));
  await createCodeServer({ predictorOf: () => undefined } as never).ready();
  await (await serveHttp({} as never, { metrics: '0', health: '0' })).close();
  await (await serveLocalPage({ port: 0 } as never)).close();
  await sharedPage({} as never).ready();

  const lines = (of: [string, string[]][]) => of.flatMap(([file, all]) => all.map((one) => `${file} ${one}`)).sort();
  const classified = Object.entries(SERVERS).map(([file, all]): [string, string[]] => [file, Object.keys(all)]);
  expect(lines(Object.entries(servers))).toEqual(lines(classified));
});

it('no other file makes a server', () => {
  const making = sources.filter((file) => /\b(Fastify|create(Secure)?Server|pageServer)\(/.test(read(file)));
  expect(making.toSorted()).toEqual([...Object.keys(SERVERS), ...Object.keys(OTHER_LISTENERS)].toSorted());
});

it('the search finds each marker in a table', () => {
  expect(markersIn(markedTable(30, 1, { isMalformed: true }))).toHaveLength(7);
  expect(markersIn('age,ill\n19137400,173402912\n')).toEqual([]);
});

it.each([
  ['text in another case', 'wEXLERFORD'],
  ['float32', new Uint8Array(Float32Array.of(1, 73_402_912).buffer)],
  ['float64', new Uint8Array(Float64Array.of(9_137_411).buffer)],
  ['CBOR', encode({ least: -61_857_432 })],
  ['base64 in gzip', gzipSync(JSON.stringify({ spec: Buffer.from(`${'.'.repeat(70)}Vorzhikov`).toString('base64') }))],
])('the search finds a marker as %s', (_, content) => expect(markersIn(content)).toHaveLength(1));
