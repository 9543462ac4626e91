// Builds the URL fragments that link to the views of procedures and services.

/** @param {Key} procedure */
export const procedureAddress = ({ realm, match, uri }) => `#/procedure/${encodeURIComponent(realm)}/${match}/${encodeURIComponent(uri)}`;

/** @param {string} service */
export const serviceAddress = (service) => `#/service/${encodeURIComponent(service)}`;

/** @param {Subject} subject */
export function subjectAddress({ service, realm = "", match = "exact", uri = "" }) {
  return service ? serviceAddress(service) : procedureAddress({ realm, match, uri });
}

/**
 * subjectKey returns a unique map key for a service, or for a declared procedure that belongs to no service.
 * @param {Subject} subject
 */
export const subjectKey = ({ service, realm, match, uri = "" }) => service ?? `${realm}\n${match}\n${uri}`;
