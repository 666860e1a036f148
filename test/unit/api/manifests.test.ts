import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { KINDS, type KindName, Model, ValidatorFleet, ValidatorNode } from '../../../src/api/index.ts';

const files = readdirSync('manifests').filter((name) => name.endsWith('.yaml'));
const documents = (file: string): readonly { kind: string }[] =>
  parseAllDocuments(readFileSync(`manifests/${file}`, 'utf8')).map((document) => {
    expect(document.errors).toEqual([]);
    return document.toJS();
  });
const only = (file: string, kind: string): unknown => documents(file).find((document) => document.kind === kind);

describe('the manifests', () => {
  test('are those that the README names', () => {
    expect(files.sort()).toEqual([
      'audits.yaml',
      'embeddings.yaml',
      'lora.yaml',
      'own-data.yaml',
      'pipeline.yaml',
      'privacy.yaml',
      'serving.yaml',
      'text-classifier.yaml',
      'validator-by-label.yaml',
      'validator-gpu.yaml',
      'validator-node.yaml',
      'validator.yaml',
    ]);
  });

  test.each(files)('%s says nothing that the kinds do not know', (file) => {
    for (const document of documents(file).filter(({ kind }) => kind !== 'ConfigMap')) {
      // toMatchObject: parsing adds defaults, but must drop nothing
      expect(KINDS[document.kind as KindName].schema.parse(document)).toMatchObject(document);
    }
  });

  test.each(['validator.yaml', 'validator-by-label.yaml', 'validator-gpu.yaml'])(
    '%s has a fleet of four on the network of its model, which needs no more of them than there are',
    (file) => {
      const model = Model.parse(only(file, 'Model'));
      const fleet = ValidatorFleet.parse(only(file, 'ValidatorFleet'));
      expect(fleet.spec.template.spec.network).toBe(model.spec.network);
      expect(fleet.spec.replicas).toBe(4);
      expect(model.spec.shards.replicas).toBeLessThanOrEqual(4);
      expect(model.spec.versions.minimumVoters).toBeLessThanOrEqual(4);
    },
  );

  test.each(['embeddings.yaml', 'text-classifier.yaml', 'lora.yaml'])(
    '%s has the validators and the data that its pretrained model needs',
    (file) => {
      const { network, shards, versions, data } = Model.parse(only(file, 'Model')).spec;
      const fleet = ValidatorFleet.parse(only(file, 'ValidatorFleet')).spec;
      expect(fleet.template.spec.network).toBe(network);
      expect(shards.replicas).toBeLessThanOrEqual(fleet.replicas);
      if (data === undefined) return;
      expect(versions.minimumVoters).toBeLessThanOrEqual(fleet.replicas);
      const { name, key } = data.source.configMap!;
      expect(only(file, 'ConfigMap')).toMatchObject({ metadata: { name }, data: { [key]: expect.any(String) } });
    },
  );

  test('do not share names or networks where they would disturb each other', () => {
    const models = files.filter((file) => only(file, 'Model')).map((file) => Model.parse(only(file, 'Model')));
    expect(new Set(models.map(({ metadata }) => metadata.name)).size).toBe(models.length);
    expect(new Set(models.map(({ spec }) => spec.network)).size).toBe(models.length);
  });

  test('show a single node, and a GPU', () => {
    expect(ValidatorNode.parse(only('validator-node.yaml', 'ValidatorNode')).spec.storage.retain).toBe('Retain');
    const gpu = ValidatorFleet.parse(only('validator-gpu.yaml', 'ValidatorFleet')).spec.template.spec;
    expect(gpu.resources.gpu).toEqual({ count: 1, resourceName: 'nvidia.com/gpu' });
    expect(gpu.image).toMatch(/^murmuration-gpu:/);
  });

  test('say how to give the GPU image a registry', () => {
    const [, edit = ''] =
      /^# +(sed .*) \| kubectl apply -f -$/m.exec(readFileSync('manifests/validator-gpu.yaml', 'utf8')) ?? [];
    const [, fleet] = parseAllDocuments(execFileSync('sh', ['-c', edit], { encoding: 'utf8' }));
    expect(fleet?.toJS().spec.template.spec.image).toMatch(/^registry\.example\/team\/murmuration-gpu:[\d.]+$/);
  });

  test.each(['seven.json', 'ten-digits.json'])('samples/%s holds rows of 64 pixels from 0 to 16', (file) => {
    const { instances } = JSON.parse(readFileSync(`samples/${file}`, 'utf8')) as { instances: number[][] };
    for (const row of instances) {
      expect(row).toHaveLength(64);
      expect(row.every((pixel) => Number.isInteger(pixel) && pixel >= 0 && pixel <= 16)).toBe(true);
    }
  });
});
