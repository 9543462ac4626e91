'use strict';
const { callAll } = require('./lib/addressed');
const { ApplicationError, CallError } = require('./lib/errors');
const { identityOf } = require('./lib/identity');
const { run } = require('./lib/main');
const { platform } = require('./lib/node/index');
const { register } = require('./lib/register');
const { Service } = require('./lib/service');

const { Result } = platform;

module.exports = { ApplicationError, CallError, Result, Service, callAll, identityOf, register, run };
