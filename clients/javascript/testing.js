'use strict';
const { TestClient } = require('./lib/testing');

module.exports = { TestClient };
