- command: 'wamp call echo 2 two ''"2"'' ''[1, {"a": null}]'' -3 -k n=1.5'
  output: |
    2
    two
    2
    [1,{"a":null}]
    -3
    n: 1.5
  status: 0
- command: wamp call echo 'a<b' 9007199254740993 123e4567 -k n=1.5 -o json
  output: |
    {"args":["a<b",9007199254740993,"123e4567"],"kwargs":{"n":1.5}}
  status: 0
- command: wamp call echo '"a\u001b[2J\nb"'
  output: "a\e[2J\nb\n"
  status: 0
- command: 'wamp call echo ''{item: chair}'''
  output: ""
  status: 2
- command: 'echo ''{"from": "stdin"}'' | wamp call echo - -k x=y'
  output: |
    {"from":"stdin"}
    x: y
  status: 0
- command: echo '[INFO] started' | wamp call echo - -o json
  output: |
    {"args":["[INFO] started"]}
  status: 0
- command: printf '\377' | wamp call echo - -o json
  output: |
    {"args":["\u0000/w=="]}
  status: 0
- command: printf '1\n\ntwo\n' | wamp call echo x --lines
  output: |
    x
    1
    x
    two
  status: 0
- command: wamp call echo - </dev/null
  output: ""
  status: 2
- command: wamp call fail 'sold out'
  output: ""
  status: 1
- command: wamp call fail 'sold out' -k item=chair -o json
  output: |
    {"error":"app.error","message":"app.error: sold out","args":["sold out"],"kwargs":{"item":"chair"}}
  status: 1
- command: wamp call nobody.registered.this
  output: ""
  status: 1
- command: wamp call hang --timeout 50ms
  output: ""
  status: 4
- command: wamp call hang --option timeout=50
  output: ""
  status: 1
- command: wamp call echo --realm unknown
  output: ""
  status: 3
- command: wamp call echo --address unix://$PWD/none
  output: ""
  status: 3
- command: wamp call
  output: ""
  status: 2
- command: wamp call echo -o xml
  output: ""
  status: 2
- command: wamp publish news hello
  output: ""
  status: 0
- command: 'printf ''{"item": "cha'' | wamp publish news - --address $WAMP_ADDRESS'
  output: ""
  status: 2
- command: wamp subscribe silence --count 1 --timeout 50ms
  output: ""
  status: 4
- command: wamp subscribe orders --count 2 2>log & until grep -q subscribed log; do
    sleep 0.02; done; printf '{"a":1}\n[2]\n' | wamp publish orders -; wait $!
  output: |
    TIME  orders  {"a":1}
    TIME  orders  [2]
  status: 0
- command: wamp subscribe stock. --match prefix --count 1 -o json 2>log & until grep
    -q subscribed log; do sleep 0.02; done; wamp publish stock.low 1 -k a=b; wait
    $!
  output: |
    {"topic":"stock.low","publication":ID,"args":[1],"kwargs":{"a":"b"}}
  status: 0
- command: wamp register job --count 1 -o json -- cat >calls 2>log & until grep -q
    registered log; do sleep 0.02; done; wamp call job 2 3; wait $! && cat calls
  output: |
    {"procedure":"job","args":[2,3]}
    {"procedure":"job","args":[2,3]}
  status: 0
- command: wamp register failing --count 1 -q -- sh -c 'echo no >&2; exit 1' 2>log
    & until grep -q registered log; do sleep 0.02; done; wamp call failing -o json
  output: |
    {"error":"wamp.error.runtime_error","message":"wamp.error.runtime_error: the handler failed (reference ID)","args":["the handler failed (reference ID)"]}
  status: 1
- command: wamp register slow --address $WAMP_ADDRESS -- sh -c 'touch running; sleep
    1; echo done' >calls 2>log & callee=$!; until grep -q registered log; do sleep
    0.02; done; wamp call slow --address $WAMP_ADDRESS & until [ -e running ]; do
    sleep 0.02; done; kill $callee; sleep 0.02; kill $callee; wait $! && wait $callee
  output: |
    done
  status: 0
- command: wamp procedures echo -o json
  output: |
    [{"id":ID,"uri":"echo","match":"exact","invoke":"single","created":"TIME","callees":1}]
  status: 0
- command: wamp procedures echo | cut -c1-36
  output: "PROCEDURE   MATCH   INVOKE   CALLEES\necho        exact   single   1      \n"
  status: 0
- command: wamp switchover echo
  output: ""
  status: 1
- command: wamp context set shop --address wss://shop.example/ws --realm shop && wamp
    context && wamp context remove shop && wamp context
  output: |
    * shop          wss://shop.example/ws  shop  anonymous
  status: 0
- command: wamp context use unknown
  output: ""
  status: 2
- command: wamp-router check -f good.yaml
  output: |
    good: 1 realm, 0 procedures
  status: 0
- command: wamp-router check -f bad.yaml
  output: ""
  status: 1
- command: wamp-router check -f procedure.yaml | tail -n 1
  output: |
    good: 0 realms, 1 procedure
  status: 0
- command: wamp-router check -f procedure.yaml >/dev/null
  output: ""
  status: 0
- command: wamp-router serve
  output: ""
  status: 1
- command: kubectl-wamp status
  output: ""
  status: 1
- command: kubectl-wamp call demo echo
  output: ""
  status: 2
