// Converts the options that select an event's subscribers by attribute, and detects mistakes that would send the event to all subscribers.
'use strict';
const { text } = require('./errors');

/** @import { Attributes, Kwargs, PublishOptions } from '..' */
/** @import { Warnings } from './warnings' */

const ATTRIBUTE_OPTIONS = /** @type {const} */ (['eligibleAttributes', 'excludeAttributes']);

/**
 * Reports whether a name looks like an option that selects subscribers, in WAMP's spelling or the package's.
 * @param {string} name
 */
function selectsSubscribers(name) {
  return /^(eligible|exclude)($|_|[A-Z])/.test(name) && name !== 'exclude_me' && name !== 'excludeMe';
}

/**
 * Returns NAME for a PUBLISH option eligible_NAME or exclude_NAME that selects subscribers by attribute, or else undefined.
 * @param {string} option
 */
function attributeIn(option) {
  const name = /^(?:eligible|exclude)_(.+)$/.exec(option)?.[1];
  return name === 'authid' || name === 'authrole' || option === 'exclude_me' ? undefined : name;
}

/**
 * Returns the options of PUBLISH for eligibleAttributes and excludeAttributes.
 * @param {PublishOptions} options
 */
function toAttributeOptions(options) {
  /** @type {Record<string, unknown>} */
  const converted = {};
  for (const option of ATTRIBUTE_OPTIONS) {
    const given = options[option];
    if (given === undefined) continue;
    if (typeof given !== 'object' || given === null || Array.isArray(given) || Object.keys(given).length === 0) {
      throw new TypeError(`${option}: ${text(given)} is not an object such as {tenant: ["acme"]}`);
    }
    const prefix = option.replace('Attributes', '_');
    for (const [name, values] of Object.entries(given)) {
      if (!attributeIn(prefix + name)) throw new TypeError(`${option}: ${JSON.stringify(name)} is not the name of an attribute`);
      if (!Array.isArray(values) || [...values].some((value) => typeof value !== 'string')) {
        throw new TypeError(`${option}.${name}: ${text(values)} is not an array of strings`);
      }
      converted[prefix + name] = [...values];
      // An empty list must reach no subscriber, but routers ignore it if the realm does not declare the attribute. An empty eligible_authid
      // always applies.
      if (option === 'eligibleAttributes' && values.length === 0) converted.eligible_authid = [];
    }
  }
  return converted;
}

/**
 * Reports whether the options of PUBLISH admit a subscriber's attributes.
 * @param {Kwargs} options
 * @param {Attributes} attributes
 */
function admitsAttributes(options, attributes) {
  return Object.entries(options).every(([option, values]) => {
    const name = attributeIn(option);
    return !name || values.includes(attributes[name]) === option.startsWith('eligible');
  });
}

/**
 * Warns of subscriber filters that have no effect, because they are undefined or inside kwargs. It does not throw, since that may be
 * intended.
 * @param {string} topic
 * @param {PublishOptions} options
 * @param {Warnings} warnings
 */
function warnOfIgnoredAudience(topic, options, warnings) {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined && selectsSubscribers(name)) {
      warnings.inOptions(topic, `the option ${name} is undefined, and does not restrict who gets the event`);
    }
  }
  for (const name of Object.keys(options.kwargs ?? {}).filter(selectsSubscribers)) {
    warnings.inOptions(topic, `${JSON.stringify(name)} in kwargs is sent as data; options such as eligibleAttributes go beside kwargs`);
  }
}

/**
 * Throws if the fourth argument of publish restricts who gets the event. Autobahn takes its options there, but this package ignores them,
 * so the event would reach unintended subscribers.
 * @param {unknown} misplaced
 */
function refuseMisplacedAudience(misplaced) {
  for (const [name, value] of Object.entries(misplaced ?? {})) {
    const restrictsNothing = value === undefined || value === null || (name.startsWith('exclude') && value.length === 0);
    if (selectsSubscribers(name) && !restrictsNothing) {
      throw new TypeError(`${name} is in the fourth argument of publish; pass options such as eligibleAuthid in the third`);
    }
  }
}

module.exports = { ATTRIBUTE_OPTIONS, admitsAttributes, attributeIn, refuseMisplacedAudience, toAttributeOptions, warnOfIgnoredAudience };
