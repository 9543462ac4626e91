name: Feature
description: Something that you cannot do today
labels: [enhancement]
body:
- type: textarea
  id: goal
  attributes:
    label: What are you trying to do?
    description: Describe your application, and what you do instead today.
  validations:
    required: true
- type: textarea
  id: proposal
  attributes:
    label: Proposal
    description: If the WAMP specification or another router has this feature, link to it.
