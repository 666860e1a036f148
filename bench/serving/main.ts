import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { judged, measured, quantile, type Row, row, table, writeFigures } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { IMAGE_ENV, IMAGE_FLAGS } from '../process.ts';
import { type Measurement, sendLoad } from './load.ts';

const HELP = `Measures the predictions of a validator that is training, compared with a plain fastify handler with the same model.

    npm run bench -- serving [--json FILE] [--seconds N] [--connections N] [--rows N] [--wait MS] [--receipts]

  --json FILE       also write the figures to a file, as a JSON array
  --seconds N       duration of each measurement, after a warm-up of half that time (default 10)
  --connections N   number of concurrent requests (default 32)
  --rows N          number of instances in each request (default 1)
  --wait MS         learning.waitMilliseconds of the model (default: that of a Model)
  --receipts        instead, measure the CPU time of an answer with a receipt and without, while training is paused
  --help            show this help

All requests go to 127.0.0.1.`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    seconds: { type: 'string', default: '10' },
    connections: { type: 'string', default: '32' },
    rows: { type: 'string', default: '1' },
    wait: { type: 'string' },
    receipts: { type: 'boolean', default: false },
  },
});
const load = {
  seconds: wholeNumber('seconds', values.seconds),
  connections: wholeNumber('connections', values.connections),
  rows: wholeNumber('rows', values.rows),
};

/** The age of the weights in training. */
async function ageAt(port: number): Promise<number> {
  const status = (await (await fetch(`http://127.0.0.1:${port}/status`)).json()) as { models: { age: number }[] };
  return status.models[0]?.age ?? 0;
}

/** Only one server runs at a time. */
async function withServer<T>(
  kind: 'plain' | 'best' | 'latest' | 'paused',
  use: (port: number, server: ChildProcess) => Promise<T>,
): Promise<T> {
  console.error(`measuring ${kind}`);
  const server = fork(new URL('./server.ts', import.meta.url), [kind, ...(values.wait ? [values.wait] : [])], {
    execArgv: [...IMAGE_FLAGS],
    env: { ...process.env, ...IMAGE_ENV },
  });
  const exited = once(server, 'exit');
  try {
    const failed = exited.then(() => Promise.reject(new Error(`The server "${kind}" ended before it listened.`)));
    const [port] = (await Promise.race([once(server, 'message'), failed])) as [number];
    return await use(port, server);
  } finally {
    if (server.connected) server.disconnect();
    await exited;
  }
}

/** `updates` is the number of training updates during the measurement. */
const measure = (kind: 'plain' | 'best' | 'latest'): Promise<Measurement & { readonly updates: number }> =>
  withServer(kind, async (port) => {
    const age = async () => (kind === 'plain' ? 0 : ageAt(port));
    await sendLoad(port, { ...load, seconds: load.seconds / 2 });
    const before = await age();
    return { ...(await sendLoad(port, load)), updates: (await age()) - before };
  });

async function speedRows(): Promise<Row<string>[]> {
  const plain = await measure('plain');
  const p99 = ({ latencies }: Measurement): number => quantile(latencies, 0.99);
  const rows: Row<string>[] = [];
  for (const policy of ['best', 'latest'] as const) {
    const validator = await measure(policy);
    const detail = `${validator.updates} training updates meanwhile`;
    rows.push(
      row(`${policy}_answers_s`, validator.perSecond, '/s', detail, { name: 'fastify', value: plain.perSecond }),
      row(`${policy}_p99_ms`, p99(validator), 'ms', '', { name: 'fastify', value: p99(plain) }),
    );
  }
  return rows;
}

/** The CPU time of all threads of the validator for each answer. Both kinds are warmed up first. */
const receiptRows = (): Promise<Row<string>[]> =>
  withServer('paused', async (port, server) => {
    const cpu = async (): Promise<number> => {
      server.send('cpu');
      return (await once(server, 'message'))[0];
    };
    const cost = async (isSigned: boolean, seconds: number) => {
      const before = await cpu();
      const { length: answers } = (await sendLoad(port, { ...load, seconds, isSigned })).latencies;
      return { answers, value: ((await cpu()) - before) / answers };
    };
    for (const isSigned of [false, true]) await cost(isSigned, load.seconds / 2);
    const [unsigned, signed] = [await cost(false, load.seconds), await cost(true, load.seconds)];
    const detail = `${signed.answers} answers with a receipt, ${unsigned.answers} without`;
    return [row('receipt_cpu_us', signed.value, 'µs', detail, { name: 'unsigned', value: unsigned.value })];
  });

const rows = await (values.receipts ? receiptRows() : speedRows());
const goals = { best_answers_s: { least: 0.5 }, latest_answers_s: { least: 0.5 } };
console.log(
  table(rows, {
    ...measured,
    [values.receipts ? 'unsigned' : 'fastify']: ({ peerValue, unit }: Row<string>) => `${peerValue} ${unit}`,
    ratio: ({ ratio }) => String(ratio),
    ...judged<string>(goals, ({ ratio }) => ratio ?? 0),
    detail: ({ detail }) => detail,
  }),
);
if (values.json !== undefined) await writeFigures(values.json, rows);
