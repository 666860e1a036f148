import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { commandsIn } from '../../../site/commands.ts';
import { faultsOf } from '../../../site/faults.ts';
import { anchorOf } from '../../../site/markdown.ts';
import { pagesOf } from '../../../site/pages.ts';
import { miniSearch } from '../../../site/search.ts';
import { sidebarsOf } from '../../../site/sidebar.ts';

function repositoryWith(files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), 'murmuration-site-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [file, text] of Object.entries({ 'docs/adr/README.md': '# Decisions', ...files })) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }
  return root;
}

it('copies the commands of a transcript whole, and any other block as it is', () => {
  expect(commandsIn('$ murmur up \\\n    --name a\nDone for $ 5.\n$ murmur status\n')).toBe(
    'murmur up \\\n    --name a\nmurmur status',
  );
  expect(commandsIn('kind: Model\n')).toBeUndefined();
});

describe('the sidebar', () => {
  const files = {
    'docs/index.md': '# Manual\n\n## Buy\n\n[here](market/index.md#start)\n',
    'docs/market/index.md': '# The market\n[jobs](jobs.md), [back](../index.md)',
    'docs/market/jobs.md': '# Jobs',
  };

  it('has every page of the manual', () => {
    expect(() => sidebarsOf('.')).not.toThrow();
  });

  it('has the sections of the index, and the pages of a folder below its overview', () => {
    const market = { text: 'The market', link: '/market/', items: [{ text: 'Jobs', link: '/market/jobs' }] };
    expect(sidebarsOf(repositoryWith(files))['/']).toMatchObject([{ text: 'Buy', items: [market] }]);
  });

  it('is refused if it lacks a page', () => {
    expect(() => sidebarsOf(repositoryWith({ ...files, 'docs/guides/new.md': '# New' }))).toThrow(
      'docs/guides/new.md is missing from the sidebar. Link to it in docs/index.md',
    );
  });
});

describe('the pages of the site', () => {
  it('include the files and folders outside of docs/ that pages link to', () => {
    const pages = pagesOf(
      repositoryWith({
        'docs/index.md': '[app](../samples/app/), [rules](../RULES.md#tests), `[code](none.md)`',
        'RULES.md': '[manual](docs/index.md)',
        'samples/app/train.py': 'print("```")',
      }),
    );
    expect(pages.get('index.md')).toContain(
      '[app](./repository/samples/app.md), [rules](./repository/RULES.md#tests), `[code](none.md)`',
    );
    expect(pages.get('repository/RULES.md')).toContain('[manual](./../index.md)');
    expect(pages.get('repository/samples/app.md')).toContain('(./app/train.py.md)');
    expect(pages.get('repository/samples/app/train.py.md')).toContain('````py\nprint("```")\n````');
  });

  it('are refused if one links to a missing file', () => {
    expect(() => pagesOf(repositoryWith({ 'docs/index.md': '[gone](../gone.yaml)' }))).toThrow(
      'docs/index.md links to gone.yaml, which is not in the repository.',
    );
  });

  it('have the anchors of GitHub', () => {
    expect(['0.5.0 to 0.6.0', 'spec.data: a_b & "c"'].map(anchorOf)).toEqual(['050-to-060', 'specdata-a_b--c']);
  });

  it.each([
    ['<a href="./b.html#there">', []],
    ['<a class="x" href="https://example.org/">', []],
    ['<a href="./b.html#gone">', ['/a.html links to /b.html#gone, which does not exist.']],
    ['<a class="x" href="/c/">', ['/a.html links to /c/, which does not exist.']],
    ['<img src="https://example.org/a.png">', [expect.stringContaining('from another host')]],
  ])('with %s have the faults %j', (html, faults) => {
    expect(faultsOf(new Map(Object.entries({ '/a.html': html, '/b.html': '<h2 id="there">' })))).toEqual(faults);
  });
});

it('searches for the stems of the words that matter in a question', () => {
  const terms = 'How do I upgrade upgrades upgrading access'.split(' ').map(miniSearch.options.processTerm);
  expect(terms).toEqual([null, null, null, 'upgrad', 'upgrad', 'upgrad', 'access']);
});
