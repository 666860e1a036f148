#!/usr/bin/env node
// Lets Forge use the compiler from npm, as if it were the native one.
const { readFileSync } = require('node:fs');
const { version } = require('solc/package.json');

if (process.argv.includes('--version')) {
  console.log(`solc, the solidity compiler commandline interface\nVersion: ${version}+commit.00000000.Linux.g++`);
} else {
  // Forge asks for the code of everything that a test imports. That takes long, and the tests do not use it.
  const input = JSON.parse(readFileSync(0, 'utf8'));
  const { outputSelection } = input.settings;
  for (const file of Object.keys(outputSelection))
    if (file !== '*' && !file.startsWith('test/')) outputSelection[file] = { '*': ['abi'] };
  process.stdout.write(require('solc').compile(JSON.stringify(input)));
}
