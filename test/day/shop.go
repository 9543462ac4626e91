package day

import (
	"slices"
	"strings"
)

// These constants name the shop's programs: two services and the front end that calls them.
const (
	orders = "orders"
	stock  = "stock"
	front  = "front"
)

var services = []string{orders, stock}

const (
	ordersPrefix = "com.shop.orders."
	stockPrefix  = "com.shop.stock."

	uriPlace   = ordersPrefix + "place"
	uriGet     = ordersPrefix + "get"
	uriRecent  = ordersPrefix + "recent"
	uriReport  = ordersPrefix + "report"
	uriWatch   = ordersPrefix + "watch"
	uriPrice   = stockPrefix + "price"
	uriReserve = stockPrefix + "reserve"
	uriCatalog = stockPrefix + "catalog"
	// uriDump has a result of 2 MB. programs/orders_release.py adds it to each release.
	uriDump = ordersPrefix + "dump"

	catalogPages = 64
)

// procedures lists the URIs that the first release of each service registers.
var procedures = map[string][]string{
	orders: {uriPlace, uriGet, uriRecent, uriReport, uriWatch, uriDump},
	stock:  {uriPrice, uriReserve, uriCatalog},
}

// Release describes one version of a shop service: which procedures it adds or drops compared with the first release, and
// whether it is slow.
type Release struct {
	// Name identifies the release, and appears in the names of its instances.
	Name      string
	Add, Drop []string
	// Slow delays the start, and the first answer of each procedure.
	Slow bool
}

var firstRelease = Release{Name: "v1"}

// Env returns the environment variables that make a program in programs/ behave as this release.
func (r Release) Env() []string {
	slow := "SLOW="
	if r.Slow {
		slow = "SLOW=1"
	}
	return []string{"ADD=" + strings.Join(r.Add, " "), "DROP=" + strings.Join(r.Drop, " "), slow}
}

func (r Release) procedures(service string) []string {
	all := slices.Concat(procedures[service], r.Add)
	return slices.DeleteFunc(all, func(uri string) bool { return slices.Contains(r.Drop, uri) })
}
