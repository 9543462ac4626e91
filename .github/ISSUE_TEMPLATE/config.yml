contact_links:
- name: Vulnerability
  url: https://github.com/wamp-operator/wamp-operator/security/policy
  about: Report it in private, not in an issue.
