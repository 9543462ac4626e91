// Explains how to declare a program whose jobs no router can elect.
'use strict';

/** @import { ProcedureDeclaration } from './procedures' */

/**
 * Returns the warning that no job can run, with a WampService for the first procedure. A WampService has one policy, so it lists only the
 * procedures that name the same one as the first.
 * @param {string} realm
 * @param {ProcedureDeclaration[]} procedures
 */
function missingService(realm, procedures) {
  const { invoke } = procedures[0].options;
  const listed = procedures.filter(({ options }) => options.invoke === invoke);
  return [
    'no job runs, because no WampService declares a procedure that this program may register. Declare one:',
    'apiVersion: wamp-operator.io/v1alpha1',
    'kind: WampService',
    'metadata: {name: my-service}',
    'spec:',
    '  clusterRef: {name: my-cluster}',
    `  realm: ${JSON.stringify(realm)}`,
    `  invoke: ${invoke ?? 'first'} # a WampProcedure for these procedures must have the same policy`,
    '  procedures:',
    ...listed.map(({ uri, match }) => `  - {uri: ${JSON.stringify(uri)}, match: ${match}}`),
  ].join('\n');
}

exports.missingService = missingService;
