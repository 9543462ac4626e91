name: Bug
description: Something does not work as the documentation says
labels: [bug]
body:
- type: textarea
  id: what
  attributes:
    label: What happened, and what did you expect?
  validations:
    required: true
- type: textarea
  id: steps
  attributes:
    label: Steps to reproduce
    description: Include your manifests without their Secrets. Does it also happen with `wamp-router dev -f FILE`?
  validations:
    required: true
- type: textarea
  id: versions
  attributes:
    label: Versions
    description: The output of `kubectl wamp version` or `wamp-router version`, and your client library with its version.
    render: text
  validations:
    required: true
- type: textarea
  id: status
  attributes:
    label: Status and logs
    description: >-
      The output of `kubectl wamp status` or `wamp status`, and the routers' log. You can attach the archive of
      `kubectl wamp report`; read it first, because this issue is public.
