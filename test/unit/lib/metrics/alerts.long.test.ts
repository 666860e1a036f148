import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type AlertCase, cases, stateOf } from './alert-cases.ts';
import { findPrometheus, promtool } from './prometheus-programs.ts';
import { alerts } from './queries.ts';

const programs = await findPrometheus();
if ('why' in programs) test.skip(`the alerts (no promtool: ${programs.why})`);

const AT = '100m';

/** The network and the shard of the cases are scaled to zero. */
const AT_ZERO = {
  'murmuration_network_scaled_to_zero_bool{namespace="d",network="n"}': '1x120',
  'murmuration_shard_scaled_to_zero_bool{namespace="d",network="n",shard="s"}': '1x120',
};
const SILENT_AT_ZERO = new Set(
  [
    'QuorumLost',
    'NoNewVersion',
    'ModelNotLearning',
    'AccuracyFell',
    'ModelsDrift',
    'ShardLost',
    'ShardUnderReplicated',
    'VersionHeldBack',
    'ValidatorsRefuseEachOther',
  ].map((name) => `Murmuration${name}`),
);

/** The model of the cases has code, whose round takes hours. */
const SLOW_CODE = {
  'murmuration_model_code_training_bool{namespace="d",network="n",model="m"}': '1x120',
  'murmuration_model_code_version_overdue_bool{namespace="d",network="n",model="m"}': '0x120',
};
const SILENT_WITH_SLOW_CODE = new Set(
  ['ModelNotLearning', 'NoNewVersion', 'CertificationSlow'].map((name) => `Murmuration${name}`),
);

/** The model of the cases exists, or was deleted two minutes ago. */
const EXISTS = { [stateOf('Training', 'Reconciled')]: '1x120' };
const DELETED = { [stateOf('Training', 'Reconciled')]: '1x97 stale' };
const SILENT_ONCE_DELETED = new Set(
  ['ModelNotLearning', 'VersionLost', 'CertificationSlow', 'VersionsRejected'].map((name) => `Murmuration${name}`),
);

/** A test of one alert, in the format of `promtool test rules`. */
function ruleTest(name: string, series: AlertCase['fires'], expected: readonly object[]): object {
  return {
    interval: '1m',
    input_series: Object.entries({ ...EXISTS, ...series }).map(([one, values]) => ({ series: one, values })),
    alert_rule_test: [{ eval_time: AT, alertname: name, exp_alerts: expected }],
  };
}

describe.runIf('folder' in programs)('the alerts', () => {
  const folderOfPrograms = 'folder' in programs ? programs.folder : '';

  test('have a case each', () => {
    expect(Object.keys(cases)).toEqual(alerts.map(({ alert }) => alert));
  });

  test('fire when they should, and only then', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'murmuration-alerts-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    // A file for each alert, since promtool evaluates all rules of a file each minute. JSON is YAML.
    const files = alerts.map(({ annotations: _, ...rule }) => {
      const { alert, labels: given } = rule;
      const { fires, silent, labels } = cases[alert]!;
      const tests = [
        ruleTest(alert, fires, [{ exp_labels: { ...labels, severity: given.severity } }]),
        ruleTest(alert, silent, []),
        ...(SILENT_ONCE_DELETED.has(alert) ? [ruleTest(alert, { ...fires, ...DELETED }, [])] : []),
        ...(SILENT_AT_ZERO.has(alert) ? [ruleTest(alert, { ...fires, ...AT_ZERO }, [])] : []),
        ...(SILENT_WITH_SLOW_CODE.has(alert) ? [ruleTest(alert, { ...fires, ...SLOW_CODE }, [])] : []),
      ];
      writeFileSync(join(folder, `${alert}.json`), JSON.stringify({ groups: [{ name: alert, rules: [rule] }] }));
      const file = join(folder, `${alert}.test.json`);
      writeFileSync(file, JSON.stringify({ rule_files: [`${alert}.json`], evaluation_interval: '1m', tests }));
      return file;
    });
    const { status, output } = await promtool(folderOfPrograms, ['test', 'rules', ...files]);
    expect(status, output).toBe(0);
  });

  test('give the figures of a held-back version', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'murmuration-alerts-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const alert = 'MurmurationVersionHeldBack';
    const { annotations, ...rule } = alerts.find((one) => one.alert === alert)!;
    const { fires, labels } = cases[alert]!;
    const figure = (name: string): string =>
      `murmuration_held_back_version_test_metric{namespace="d",model="m",metric="r2",figure="${name}"}`;
    const expected = {
      exp_labels: { ...labels, severity: 'warning' },
      exp_annotations: { description: 'The earlier version still answers. The new one has r2 0.1. It needs 0.4.' },
    };
    const series = { ...fires, [figure('value')]: '0.1x120', [figure('needed')]: '0.4x120' };
    const rules = [{ ...rule, annotations: { description: annotations.description } }];
    writeFileSync(join(folder, 'rules.json'), JSON.stringify({ groups: [{ name: alert, rules }] }));
    const file = join(folder, 'rules.test.json');
    writeFileSync(file, JSON.stringify({ rule_files: ['rules.json'], tests: [ruleTest(alert, series, [expected])] }));
    const { status, output } = await promtool(folderOfPrograms, ['test', 'rules', file]);
    expect(status, output).toBe(0);
  });
});
