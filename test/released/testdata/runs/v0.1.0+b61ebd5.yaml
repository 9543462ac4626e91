- command: 'printf ''{"item": "cha'' | wamp publish news - --address $WAMP_ADDRESS'
  output: ""
  status: 2
- command: wamp register slow --address $WAMP_ADDRESS -- sh -c 'touch running; sleep
    1; echo done' >calls 2>log & callee=$!; until grep -q registered log; do sleep
    0.02; done; wamp call slow --address $WAMP_ADDRESS & until [ -e running ]; do
    sleep 0.02; done; kill $callee; sleep 0.02; kill $callee; wait $! && wait $callee
  output: |
    done
  status: 0
