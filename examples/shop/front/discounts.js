// Answers each customer with the terms of their own company.
'use strict';
const { ApplicationError } = require('wamp-service');

/** @import { Service } from 'wamp-service' */
/** @import { Shop } from './api' */

const PERCENT = new Map([['acme', 10], ['globex', 5]]);

/** @param {Service<Shop>} service */
function offerDiscounts(service) {
  service.procedure('com.shop.front.discount', (args, _, invocation) => {
    const { tenant } = invocation.attributes; // from the realm, so a caller cannot choose it
    if (!tenant) throw new ApplicationError('com.shop.error.not_a_customer');
    return { tenant, percent: PERCENT.get(tenant) ?? 0 };
  }, { invoke: 'roundrobin' });
}

module.exports = { offerDiscounts };
