import { readFileSync } from 'node:fs';

/** The memory of this process, without mapped files. They have the weights of onnxruntime, which threads share, and would be counted twice. */
export function usedBytes(): number {
  const status = process.platform === 'linux' ? readFileSync('/proc/self/status', 'utf8') : '';
  const kib = /^RssAnon:\s+(\d+)/m.exec(status)?.[1];
  return kib === undefined ? process.memoryUsage.rss() : 1024 * Number(kib);
}
