import { fileURLToPath } from 'node:url';

export const tinyModel = (name: 'bert' | 'vit'): string =>
  fileURLToPath(new URL(`../../pretrained/models/${name}`, import.meta.url));

const WORDS = { animal: ['cat', 'dog'], bank: ['card', 'money'], colour: ['red', 'blue'] };

/** Different texts with their topics, which the tiny BERT can tell apart. */
export const tickets = (rows: number, first = 0): (readonly [text: string, topic: string])[] =>
  Array.from({ length: rows }, (_, i) => {
    const [topic, [one, other]] = Object.entries(WORDS)[i % 3]!;
    return [`${one} ${other} ${one} ${other} ${one} ${first + i}`, topic];
  });

export const ticketsCsv = (rows: number, first = 0): Buffer =>
  Buffer.from(['text,topic', ...tickets(rows, first).map((row) => row.join())].join('\n'));
