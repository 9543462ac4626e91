package main

import "strconv"

// packages writes the wheel and the npm archive of wamp-service.
func (r *release) packages() error {
	_, err := output("go", "run", "./hack/packages", "-version", r.version, "-time", strconv.FormatInt(r.created.Unix(), 10), "-out", r.out)
	return err
}
