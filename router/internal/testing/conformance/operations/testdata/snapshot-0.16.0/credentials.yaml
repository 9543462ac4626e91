# Written by wamp-operator; changes are overwritten.
# salt 80f55d536cd22a0d302eb4dc3117ed59
---
{"apiVersion":"v1","kind":"Secret","metadata":{"name":"tickets","namespace":"test-1"},"data":{"ann":"dGlja2V0LW9mLWFubg==","d1":"dGlja2V0LW9mLWQx"}}
