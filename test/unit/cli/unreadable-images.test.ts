import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { jsonPrinter, tablePrinter } from '../../../src/cli/embed/print-embeddings.ts';
import { answerNotes } from '../../../src/cli/render/answer.ts';
import { askEmbeddings } from '../../../src/client/embed/ask-embeddings.ts';
import type { Server } from '../../../src/client/predict/servers.ts';
import { fakeIo } from './fake-io.ts';

/** Answers each image with the last digit of its data. */
async function request({ body }: { body: string }) {
  const data = (JSON.parse(body).input as string[]).map((url) => ({ embedding: [Number(url.at(-1))] }));
  return { status: 200, body: Readable.from([Buffer.from(JSON.stringify({ data }))]) };
}

const records = [
  { row: 1, file: 'a.png', instance: { b64: '1' } },
  { row: 2, file: 'b.heic' },
  { row: 3, file: 'c.png', instance: { b64: '3' } },
];

it('gives an unreadable image no embedding, and the others their own', async () => {
  const server = { transport: { request }, namespace: 'a', pod: 'b', metadata: { dimensions: 1 } } as unknown as Server;
  expect(await askEmbeddings(server, 'vit', records, fakeIo().signal)).toEqual({ value: [[1], null, [3]] });
});

it('prints a line for an image without an embedding', () => {
  const io = fakeIo();
  for (const printer of [jsonPrinter(io, {}), tablePrinter(io, 'image')]) {
    printer.add(records[0]!, [1]);
    printer.add(records[1]!, null);
    printer.end();
  }
  expect(io.written.out()).toContain('{"row":2,"file":"b.heic","embedding":null}');
  expect(io.written.out()).toMatch(/b\.heic +-$/m);
  expect(io.written.err()).toContain('1 embedding of 1 dimension.');
});

it('does not blame data.missing for an image without a prediction', () => {
  const answer = { validator: 'v', predictions: [[1], null], files: ['a.png', 'b.heic'] };
  expect(answerNotes(answer, { rows: 4, dropped: 1 })[0]).toBe('No prediction for 1 unreadable image of 4.');
});
