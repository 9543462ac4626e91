// Command stock knows the shop's items. Start it several times: all instances get calls, and one announces offers.
package main

import "github.com/wamp-operator/wamp-operator/router/client"

func main() {
	service := client.NewService()
	declare(service)
	service.Main()
}
