// This Express server proxies requests to a router and compresses the responses. See ../readers_test.go.
'use strict';
const compression = require('compression');
const express = require('express');
const { createProxyMiddleware } = require('http-proxy-middleware');

const [target, host, port] = process.argv.slice(2);
express().use(compression()).use(createProxyMiddleware({ target })).listen(Number(port), host);
