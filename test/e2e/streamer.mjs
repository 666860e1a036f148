// Three clients stream completions from URL without retries, and print a line for each. One of them keeps its connection.
import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

async function complete(agent, seed) {
  const body = { model: 'chat', prompt: `${seed}. Once upon a time`, max_tokens: 200, seed, stream: true };
  const response = await new Promise((resolve, reject) => {
    request(process.env.URL, { method: 'POST', agent }, resolve).on('error', reject).end(JSON.stringify(body));
  });
  const events = await text(response);
  if (!/"finish_reason":"(stop|length)"/.test(events) || !events.endsWith('data: [DONE]\n\n'))
    throw new Error(`${response.statusCode} ${events.slice(-300)}`);
}

let sent = 0;
await Promise.all(
  [new Agent({ keepAlive: true }), false, false].map(async (agent, client) => {
    for (; ; await sleep(300)) {
      const start = Date.now();
      const error = await complete(agent, sent++).catch(String);
      console.log(JSON.stringify({ client, start, ms: Date.now() - start, error }));
    }
  }),
);
