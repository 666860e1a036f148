/**
 * Stands in for `vllm serve` in tests of failures. It repeats the prompt, backwards with an adapter, and logs its requests. The file
 * `fault` in its folder makes it misbehave. test/models/vllm.test.ts has the real server.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';

const flag = (name: string) => process.argv.find((one) => one.startsWith(`--${name}=`))?.split('=')[1];
const fault = () => (existsSync('fault') ? readFileSync('fault', 'utf8') : '');
const log = (entry: object) => appendFileSync('requests', `${JSON.stringify(entry)}\n`);
const base = flag('served-model-name');
const names = new Set([base]);

log({ url: 'start', pid: process.pid, args: process.argv.slice(3) });
if (fault() === 'start') {
  console.error(
    'torch.OutOfMemoryError: CUDA out of memory.\nRuntimeError: Engine core initialization failed. See root cause above.',
  );
  process.exit(1);
}
if (fault() === 'driver') {
  console.error('RuntimeError: The NVIDIA driver on your system is too old (found version 12020).');
  process.exit(1);
}

function complete(
  { model, prompt, max_tokens }: { model: string; prompt: number[]; max_tokens: number },
  response: ServerResponse,
) {
  if (fault() === 'crash') {
    console.error(`ValueError: cannot compute the prompt ${prompt}`);
    process.exit(1);
  }
  const send = (event: object) => response.write(`data: ${JSON.stringify(event)}\n\n`);
  const tokens = (model === base ? prompt : prompt.toReversed()).slice(0, max_tokens);
  send({ choices: [{ token_ids: tokens.slice(0, 1) }] });
  if (fault() === 'stall') return response.on('close', () => log({ url: 'cancelled' }));
  if (fault() === 'event') send({ error: { code: 500, message: 'EngineCore is dead' } });
  if (fault() === 'short') return response.end();
  send({ choices: [{ token_ids: [...tokens.slice(1), 2], finish_reason: 'stop' }] });
  send({ choices: [], usage: { prompt_tokens_details: { cached_tokens: 1 } } });
  return response.end('data: [DONE]\n\n');
}

createServer(async (request, response) => {
  const { url, method } = request;
  const body = JSON.parse((await text(request)) || '{}');
  const refuse = (code: number) => response.writeHead(code).end(JSON.stringify({ error: { code, message: 'no' } }));
  if (method === 'POST') log({ url, ...body });
  if (fault() === url) return refuse(500);
  if (url === '/v1/completions') return names.has(body.model) ? complete(body, response) : refuse(404);
  if (url === '/metrics')
    return response.end('vllm:num_requests_waiting{engine="0"} 1.0\nvllm:kv_cache_usage_perc{engine="0"} 0.25\n');
  if (url === '/v1/unload_lora_adapter') names.delete(body.lora_name);
  if (url === '/v1/load_lora_adapter') {
    if (!existsSync(`${body.lora_path}/adapter_config.json`)) return refuse(404);
    names.add(body.lora_name);
  }
  return response.end(
    JSON.stringify({ data: [...names].map((id) => ({ id, max_model_len: fault() === 'long context' ? 8192 : 100 })) }),
  );
}).listen(flag('uds'));
