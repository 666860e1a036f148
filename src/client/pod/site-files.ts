/** Reads the log and the output files that a validator keeps for the code of a Model. Only a forwarded port leads there. */
import { z } from 'zod';
import { isOutputPath, PORTS } from '../../api/index.ts';
import { MAX_JSON_BYTES, parseJson, readBytes, refusalOf } from './exchange.ts';
import { requestOverTunnel } from './over-tunnel.ts';
import type { Tunnels } from './tunnels.ts';

const TIMEOUT_MS = 120_000;
/** Well above what a validator keeps, so that only a broken one is cut off. */
const MAX_FILES = 10_000;
const MAX_BYTES = 1024 * 1024 * 1024;

const listSchema = z.object({
  files: z
    .array(z.object({ path: z.string().max(1024).refine(isOutputPath), bytes: z.int().min(0) }))
    .max(MAX_FILES)
    .refine((files) => files.reduce((sum, { bytes }) => sum + bytes, 0) <= MAX_BYTES),
});
export type OutputFile = z.output<typeof listSchema>['files'][number];

export interface SiteAddress {
  readonly connection: { readonly tunnels: Tunnels };
  readonly pod: string;
  readonly uid: string;
  readonly signal: AbortSignal;
}

/** Each of these rejects with the reason why there is no answer. A validator of an earlier release has an empty log, and no files. */
export const readSiteLog = async (site: SiteAddress): Promise<Buffer> =>
  (await ask(site, 'log', MAX_JSON_BYTES)) ?? Buffer.alloc(0);

export async function listOutputs(site: SiteAddress): Promise<readonly OutputFile[]> {
  const answer = await ask(site, 'outputs', MAX_JSON_BYTES);
  if (answer === undefined) return [];
  const listed = listSchema.safeParse(parseJson(answer)).data;
  if (listed === undefined) throw new Error('its list of files has an unexpected format');
  return listed.files;
}

/** @returns undefined if the code has deleted it meanwhile */
export const readOutput = (
  site: SiteAddress,
  { path }: OutputFile,
  maxBytes = MAX_BYTES,
): Promise<Buffer | undefined> => ask(site, `output?path=${encodeURIComponent(path)}`, maxBytes);

async function ask(
  { connection: { tunnels }, pod, uid, signal }: SiteAddress,
  route: string,
  maxBytes: number,
): Promise<Buffer | undefined> {
  const path = `/code/${encodeURIComponent(uid)}/${route}`;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const request = { method: 'GET', path, signal: limit };
  const { statusCode, body } = await requestOverTunnel(tunnels, { pod, port: PORTS.blocks }, request);
  const bytes = await readBytes(body, maxBytes);
  if (statusCode === 200) return bytes;
  if (statusCode === 404) return undefined;
  throw new Error(refusalOf(statusCode, bytes));
}
