package main

import "strconv"

// packages writes the wheel and the npm archive of wamp-service.
func (r *release) packages() error {
	clients, err := r.stage("clients")
	if err != nil {
		return err
	}
	_, err = output("go", "run", "./hack/packages", "-clients", clients, "-version", r.version, "-time", strconv.FormatInt(r.created.Unix(), 10), "-out", r.out)
	return err
}
