name: Question
description: Ask how to do something, or report an unclear page
labels: [question]
body:
- type: textarea
  id: question
  attributes:
    label: Question
  validations:
    required: true
- type: input
  id: page
  attributes:
    label: Where did you look for the answer?
    description: That page is where the answer will be added.
