/** Reads samples from metrics in the text format of Prometheus. Pure. */

/** One line: a value with its labels. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** All samples of the metric with this name. */
export function samplesOf(text: string, name: string): readonly Sample[] {
  return text.split('\n').flatMap((line) => {
    const [, found, labels = '', value = ''] = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/.exec(line) ?? [];
    return found === name ? [{ labels: labelsOf(labels), value: Number(value) }] : [];
  });
}

const escaped: Readonly<Record<string, string>> = { n: '\n', '\\': '\\', '"': '"' };

const labelsOf = (text: string): Sample['labels'] =>
  Object.fromEntries(
    [...text.matchAll(/\b(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, name = '', value = '']) => [
      name,
      value.replace(/\\(.)/g, (_, character: string) => escaped[character] ?? character),
    ]),
  );
