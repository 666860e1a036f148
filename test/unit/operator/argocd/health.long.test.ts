/** Runs manifests/argocd/argocd-cm.yaml. statuses.jsonl was recorded with `kubectl get --watch` during test/scenario/sleep.long.test.ts. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { KINDS } from '../../../../src/api/index.ts';
import { fleetStatus } from '../../../../src/operator/fleet/status.ts';
import { patient } from '../../../time-limits.ts';
import { Cluster, fleetOf } from '../cluster.ts';
import { settle } from '../fleet/passes.ts';

const checks: Readonly<Record<string, string>> = parse(readFileSync('manifests/argocd/argocd-cm.yaml', 'utf8')).data;
const keyOf = (kind: string): string => `resource.customizations.health.murmuration.dev_${kind}`;
const recorded = readFileSync(join(import.meta.dirname, 'statuses.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line));

let lua: string;
beforeAll(() => {
  lua = execFileSync('tools/lua.sh', { encoding: 'utf8' }).trim();
}, patient(180_000));

function inLua(value: unknown): string {
  if (Array.isArray(value)) return `{${value.map(inLua).join()}}`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? undefined) ?? 'nil';
  return `{${Object.entries(value)
    .map(([name, inner]) => `[${inLua(name)}]=${inLua(inner)}`)
    .join()}}`;
}

function healthOf(object: { readonly kind: string }): string {
  // Argo CD opens few libraries by default, so the check gets none.
  const input = `local check = function() ${checks[keyOf(object.kind)]} end
    io.write(setfenv(check, { ipairs = ipairs, obj = ${inLua(object)} })().status)`;
  return execFileSync(lua, ['-'], { input, encoding: 'utf8' });
}

it('there is a check for each kind that users create', () => {
  const kinds = Object.keys(KINDS).filter((kind) => kind !== 'StakeKeyReservation');
  expect(Object.keys(checks).sort()).toEqual(kinds.map(keyOf).sort());
});

it.each(recorded)('$name is $health', ({ object, health }) => {
  expect(healthOf(object)).toBe(health);
});

it.each([
  ['Suspended', { suspend: true }, []],
  ['Suspended', { template: { spec: { paused: true } } }, []],
  ['Degraded', {}, [{ reason: 'Forbidden', message: 'A quota is used up.' }]],
] as const)('a fleet is %s with the spec %j and the refusals %j', (health, spec, refusals) => {
  const cluster = new Cluster();
  const fleet = cluster.put(fleetOf('flock', spec));
  settle(cluster);
  const judged = { ...fleet, status: fleetStatus(cluster.fleetWorld('flock'), refusals) };
  expect(healthOf(judged)).toBe(health);
});
