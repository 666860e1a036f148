import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

it('keeps the licences and notices of the packages in the image', () => {
  const modules = mkdtempSync(join(tmpdir(), 'murmuration-trim-'));
  onTestFinished(() => rmSync(modules, { recursive: true }));
  for (const folder of ['@tensorflow', 'wasm-vips']) mkdirSync(join(modules, folder));
  const kept = ['THIRD-PARTY-NOTICES.md', 'license.md'];
  for (const name of [...kept, 'README.md', 'license.d.ts']) writeFileSync(join(modules, 'wasm-vips', name), '');
  execFileSync('sh', ['tools/image/trim.sh', modules]);
  expect(readdirSync(join(modules, 'wasm-vips')).sort()).toEqual(kept);
});

it('keeps the README of a package that has no licence file', () => {
  const modules = mkdtempSync(join(tmpdir(), 'murmuration-trim-'));
  onTestFinished(() => rmSync(modules, { recursive: true }));
  const packages = { '@tensorflow': [], bare: ['README.md'], licensed: ['README.md', 'LICENSE'] };
  for (const [folder, names] of Object.entries(packages)) {
    mkdirSync(join(modules, folder));
    for (const name of [...names, 'package.json']) writeFileSync(join(modules, folder, name), '');
  }
  execFileSync('sh', ['tools/image/trim.sh', modules]);
  expect(readdirSync(join(modules, 'bare')).sort()).toEqual(['README', 'package.json']);
  expect(readdirSync(join(modules, 'licensed')).sort()).toEqual(['LICENSE', 'package.json']);
});

it.each(['LICENSE', 'NOTICE'])('copies %s into the image', (name) => {
  expect(readFileSync('Dockerfile', 'utf8')).toMatch(new RegExp(`^COPY .*\\b${name} `, 'm'));
  expect(readFileSync('.dockerignore', 'utf8').split('\n')).toContain(`!${name}`);
});
