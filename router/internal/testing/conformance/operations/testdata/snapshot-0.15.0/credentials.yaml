# Written by wamp-operator; changes are overwritten.
# salt 73f8ea1b1eb894481d002f075be7cd63
---
{"apiVersion":"v1","kind":"Secret","metadata":{"name":"tickets","namespace":"test-1"},"data":{"ann":"dGlja2V0LW9mLWFubg==","d1":"dGlja2V0LW9mLWQx"}}
