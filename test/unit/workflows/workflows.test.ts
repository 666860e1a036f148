import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';

interface Job {
  readonly permissions?: Readonly<Record<string, string>>;
  readonly uses?: string;
  readonly needs?: string | readonly string[];
  readonly strategy?: object;
  readonly steps?: readonly { readonly uses?: string; readonly run?: string }[];
}
interface Workflow {
  readonly permissions: Readonly<Record<string, string>>;
  readonly jobs: Readonly<Record<string, Job>>;
}

const folder = '.github/workflows';

describe.each(readdirSync(folder))('the workflow %s', (file) => {
  const workflow = parse(readFileSync(`${folder}/${file}`, 'utf8')) as Workflow;
  const jobs = Object.values(workflow.jobs);

  it('names the commits of actions, since tags can be moved', () => {
    const used = jobs.flatMap(({ uses, steps = [] }) => [uses, ...steps.map((step) => step.uses)]);
    const others = used.filter((uses) => uses !== undefined && !uses.startsWith('./'));
    expect(others.length).toBeGreaterThan(0);
    for (const uses of others) expect(uses).toMatch(/^[\w-]+\/[\w-]+@[0-9a-f]{40}$/);
  });

  it('prepares the runner before tests that need more than npm', () => {
    for (const { steps = [] } of jobs) {
      const commands = steps.map(({ run = '' }) => run);
      const tests = commands.findIndex((command) => /\bmake test-/.test(command));
      if (tests >= 0) expect(commands.slice(0, tests)).toContain('tools/runner.sh');
    }
  });

  it('lets no job write that does not ask for it', () => {
    expect(Object.values(workflow.permissions)).not.toContain('write');
  });
});

describe.each(['murmuration-tensorflow', 'murmuration-gpu'])('the release of the large image %s', (image) => {
  const { jobs } = parse(readFileSync(`${folder}/release.yml`, 'utf8')) as Workflow;
  const building = Object.entries(jobs).filter(([, job]) => JSON.stringify(job).includes(image));

  it('blocks no other job', () => {
    const needed = Object.values(jobs).flatMap(({ needs = [] }) => needs);
    expect(building).toHaveLength(1);
    for (const [name, { strategy }] of building) {
      expect(needed).not.toContain(name);
      expect(strategy).toMatchObject({ 'fail-fast': false });
    }
  });

  it('frees disk space first', () => {
    const first = building.map(([, { steps = [] }]) => steps.find(({ run }) => run !== undefined)?.run);
    expect(first).toEqual(['tools/release.sh free-disk']);
  });
});
