'use strict';
const { Result } = require('autobahn');
const { ApplicationError, CallError } = require('./lib/errors');
const { run } = require('./lib/run');
const { Service } = require('./lib/service');

module.exports = { ApplicationError, CallError, Result, Service, run };
