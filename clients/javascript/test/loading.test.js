// Tests what a program loads with the package, and that a bundle for a server has the parts that are loaded later.
'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { createHmac } = require('node:crypto');
const { mkdtempDisposableSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { test } = require('node:test');
const autobahn = require('autobahn');
const { buildSync } = require('esbuild');
const { Result } = require('..');

const root = join(__dirname, '..');

/** Runs a program in a folder, and returns the JSON that it prints. */
function outputOf(cwd, program) {
  return JSON.parse(execFileSync(process.execPath, { cwd, input: program, encoding: 'utf8' }));
}

test('the package loads no library that only some programs use', () => {
  const files = outputOf(root, "require('.'); console.log(JSON.stringify(Object.keys(require.cache)));");
  const libraries = new Set(files.map((file) => /.*node_modules.([^/\\]+)/.exec(file)?.[1]).filter(Boolean));
  libraries.delete('when'); // Autobahn's session loads it, if it is installed
  assert.deepEqual([...libraries].sort(), ['autobahn', 'ws']);
});

test("Result is Autobahn's class", () => {
  assert.equal(Result, autobahn.Result);
});

test('a bundle for a server signs a challenge without node_modules', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'bundle'));
  writeFileSync(join(folder.path, 'secret'), 'hunter2');
  const contents = `
    const { Result } = require('wamp-service');
    const login = require('./lib/node/login').readLogin({ authmethod: 'wampcra', secretFile: 'secret' }, {});
    console.log(JSON.stringify([login.authenticator().sign({ challenge: 'abc' }), Result === require('autobahn').Result]));`;
  const { outputFiles } = buildSync({ stdin: { contents, resolveDir: root }, bundle: true, platform: 'node', write: false });
  assert.deepEqual(outputOf(folder.path, outputFiles[0].text), [createHmac('sha256', 'hunter2').update('abc').digest('base64'), true]);
});
