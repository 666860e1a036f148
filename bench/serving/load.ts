import { Pool } from 'undici';
import { RECEIPT_HEADER } from '../../src/network/audit/index.ts';

export interface LoadOptions {
  readonly connections: number;
  /** Instances in each request. */
  readonly rows: number;
  readonly seconds: number;
  /** Whether requests ask for a receipt. */
  readonly isSigned?: boolean;
}

export interface Measurement {
  readonly perSecond: number;
  /** Of each request, in milliseconds. */
  readonly latencies: readonly number[];
}

/** Sends requests to a port of this machine: each connection sends the next as soon as it has an answer. Rejects if one fails. */
export async function sendLoad(port: number, options: LoadOptions): Promise<Measurement> {
  const { connections, rows, seconds, isSigned = false } = options;
  const instances = Array.from({ length: rows }, (_, row) => Array.from({ length: 64 }, (_, i) => (row + i) % 17));
  const request = {
    path: '/v1/models/digits:predict',
    method: 'POST',
    headers: { 'content-type': 'application/json', ...(isSigned && { [RECEIPT_HEADER]: 'required' }) },
    body: JSON.stringify({ instances }),
  };
  const pool = new Pool(`http://127.0.0.1:${port}`, { connections, headersTimeout: 30_000 });
  const latencies: number[] = [];
  const start = performance.now();
  const client = async (): Promise<void> => {
    for (let sent = start; sent - start < seconds * 1000; sent = performance.now()) {
      const { statusCode, headers, body } = await pool.request(request);
      const text = await body.text();
      if (statusCode !== 200) throw new Error(`A request failed with status ${statusCode}: ${text}`);
      if (isSigned && headers[RECEIPT_HEADER] === undefined) throw new Error('An answer has no receipt.');
      latencies.push(performance.now() - sent);
    }
  };
  try {
    await Promise.all(Array.from({ length: connections }, client));
    return { perSecond: (1000 * latencies.length) / (performance.now() - start), latencies };
  } finally {
    await pool.destroy();
  }
}
