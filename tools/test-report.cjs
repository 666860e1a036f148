// Summarises test results from the folders of test runs: JSON reports of vitest, the file
// `checks` with one line per check, and the file `unfinished`, which exists during a run.
//   sum FOLDER...         prints `N passed, N failed, N skipped`
//   failures FOLDER...    prints the failures, with exit code 1 if there are any
//   slowest FOLDER...     prints the test files that took longest
//   has-failures REPORT   exit code 0 if this vitest report has a failure
const { existsSync, readdirSync, readFileSync } = require('node:fs');
const { basename, join, relative } = require('node:path');

const [verb, ...paths] = process.argv.slice(2);

// Missing and incomplete reports are ignored: their suites are listed in `checks`.
const reportOf = (file) => {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
};

/** Files that failed outside of their tests: while they were loaded, or in a hook. */
const unread = ({ testResults }) =>
  testResults.filter(
    ({ status, assertionResults }) => status === 'failed' && assertionResults.every((test) => test.status !== 'failed'),
  );

const read = (folder) => {
  if (!existsSync(folder)) return { checks: [{ passed: false, name: `${basename(folder)} did not run` }], reports: [] };
  const names = readdirSync(folder);
  const lines = names.includes('checks') ? readFileSync(join(folder, 'checks'), 'utf8').trimEnd().split('\n') : [];
  const checks = lines.map((line) => ({ passed: line.startsWith('passed '), name: line.replace(/^\S+ /, '') }));
  if (names.includes('unfinished')) checks.push({ passed: false, name: `${basename(folder)} did not come to its end` });
  return {
    checks,
    reports: names.filter((name) => name.endsWith('.json')).flatMap((name) => reportOf(join(folder, name)) ?? []),
  };
};

const sum = (runs) => {
  const total = { passed: 0, failed: 0, skipped: 0 };
  for (const { checks, reports } of runs) {
    for (const { passed } of checks) total[passed ? 'passed' : 'failed'] += 1;
    for (const report of reports) {
      total.passed += report.numPassedTests;
      total.failed += report.numFailedTests + unread(report).length;
      total.skipped += report.numPendingTests + (report.numTodoTests ?? 0);
    }
  }
  return `${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`;
};

const firstLine = (text = '') => text.split('\n')[0];

const failures = ({ checks, reports }) => [
  ...checks.filter(({ passed }) => !passed).map(({ name }) => name),
  ...reports.flatMap(unread).map(({ name, message }) => `${name}: ${firstLine(message)}`),
  ...reports
    .flatMap(({ testResults }) => testResults)
    .flatMap(({ assertionResults }) => assertionResults)
    .filter(({ status }) => status === 'failed')
    .map(({ fullName, failureMessages: [why] }) => `${fullName}: ${firstLine(why)}`),
];

const SLOWEST_FILES = 10;

const slowest = (runs) =>
  runs
    .flatMap(({ reports }) => reports)
    .flatMap(({ testResults }) => testResults)
    .map(({ name, startTime, endTime }) => ({ name, seconds: Math.round((endTime - startTime) / 1000) }))
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, SLOWEST_FILES)
    .map(({ name, seconds }) => `${String(seconds).padStart(5)} s  ${relative('.', name)}`);

if (verb === 'sum') {
  console.log(sum(paths.map(read)));
} else if (verb === 'failures') {
  const failed = paths.map(read).flatMap(failures);
  if (failed.length > 0) {
    console.log(['Failed:', ...failed.map((line) => `  ${line}`), `Reports: ${paths.join(' ')}`].join('\n'));
    process.exitCode = 1;
  }
} else if (verb === 'slowest') {
  const lines = slowest(paths.map(read));
  if (lines.length > 0) console.log(['', 'Slowest files:', ...lines].join('\n'));
} else if (verb === 'has-failures') {
  const report = reportOf(paths[0]);
  process.exitCode = report !== undefined && (report.numFailedTests > 0 || unread(report).length > 0) ? 0 : 1;
} else {
  throw new Error(`test-report.cjs takes sum, failures, slowest or has-failures, not ${verb}`);
}
