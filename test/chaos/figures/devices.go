package figures

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	wampclient "github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const (
	deviceRealm  = "figures.devices"
	device       = "device"
	deviceSecret = "a secret of many devices"
	// dialers limits how many clients connect at the same time, because each call of lab.Dial occupies a thread.
	dialers = 200
	// A client that finds no router waits between comebackLeast and comebackMost. The wait doubles each time, and half of it is random.
	comebackLeast, comebackMost = 50 * time.Millisecond, time.Second
	deviceAuthenticator         = "figures.authenticate"
	authenticatorTakes          = 2 * time.Millisecond
	deviceProcedures            = 10
	// presenceSettles is how long the last testaments may take after all devices are back.
	presenceSettles = 3 * time.Second
)

// deviceFleet is a set of devices that log in through an authenticator, register procedures of their own, and leave a
// testament.
type deviceFleet struct {
	*cluster
	count   int
	dialing chan struct{}
	running sync.WaitGroup

	online, logins, asked atomic.Int64
	// at counts the devices that are online at each replica.
	at []atomic.Int64

	mu      sync.Mutex
	refused map[string]int    // number of refused logins and requests, by error
	state   map[string]string // the last event that the watching subscriber got on each status topic
}

// devicesReturn measures how a fleet of devices reconnects after a rollout and after a router is killed. It also checks
// that a service in another realm is not affected.
func devicesReturn(ctx context.Context, b *Bench) ([]Row, error) {
	count, err := descriptors(b.Devices)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Direct: true, DrainTimeout: 20 * time.Second, Documents: deviceDocuments()}))
	if err != nil {
		return nil, err
	}
	defer c.close()
	f := &deviceFleet{
		cluster: c, count: count, dialing: make(chan struct{}, dialers), at: make([]atomic.Int64, len(c.Replicas)),
		refused: map[string]int{}, state: map[string]string{},
	}
	defer f.running.Wait()
	defer stop()
	f.startAuthenticator()
	service, err := startBystander(c, &f.running)
	if err != nil {
		return nil, err
	}
	for i := range count {
		f.running.Go(func() { f.run(i) })
	}
	if err := f.awaitAll(); err != nil {
		return nil, err
	}
	b.logf("%d devices are online", count)
	rollout, err := f.rollOut(b, service)
	if err != nil {
		return nil, err
	}
	killed, wrong, err := f.killLast()
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	refused := 0
	for why, n := range f.refused {
		b.logf("%d refused: %s", n, why)
		refused += n
	}
	logins, asked := f.logins.Load(), f.asked.Load()
	return []Row{
		{fmt.Sprintf("%s devices with an authenticator of %s, %d procedures and a testament: all are back after a rollout, and after a killed router",
			grouped(int64(count)), short(authenticatorTakes), deviceProcedures),
			"0 requests refused", fmt.Sprintf("%s, %s; %d refused", short(rollout), short(killed), refused), promise(refused == 0)},
		{"... calls of the authenticator", "at most 1.1 for a log-in", fmt.Sprintf("%s for %s", grouped(asked), grouped(logins)), aim(10*asked <= 11*logins)},
		{"... connected devices that are not online for a watcher or a new subscriber", "0", fmt.Sprint(wrong), promise(wrong == 0)},
		service.row(),
	}, nil
}

// deviceDocuments returns the realm of the devices, the open realm, and the bystander's WampService.
func deviceDocuments() []any {
	r := openRealm()
	r.Name, r.Spec.Realm = "devices", deviceRealm
	r.Spec.Authenticators = []v1alpha1.Authenticator{{Methods: []v1alpha1.AuthMethod{"wampcra"}, Procedure: deviceAuthenticator, Realm: realm}}
	r.Spec.Roles = append(r.Spec.Roles, v1alpha1.Role{Name: device, Permissions: []v1alpha1.Permission{
		{URI: "device.{authid}.", Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionRegister, v1alpha1.ActionPublish}},
		{URI: "wamp.session.add_testament", Allow: []v1alpha1.Action{v1alpha1.ActionCall}},
	}})
	return []any{openRealm(), r, bystanderService()}
}

// startAuthenticator starts an authenticator that works on one call after the other.
func (f *deviceFleet) startAuthenticator() {
	var mu sync.Mutex
	var free time.Time
	service := wampclient.NewService(func(cfg *wampclient.Config) { *cfg = f.atFirstTwo(realm) })
	service.Procedure(deviceAuthenticator, func(context.Context, *wampclient.Invocation) (any, error) {
		f.asked.Add(1)
		mu.Lock()
		if now := time.Now(); free.Before(now) {
			free = now
		}
		free = free.Add(authenticatorTakes)
		done := free
		mu.Unlock()
		time.Sleep(time.Until(done))
		return map[string]any{"role": device, "secret": deviceSecret}, nil
	})
	f.running.Go(func() { _ = service.Run(f.ctx) })
}

// run keeps a device connected until the measurement ends.
func (f *deviceFleet) run(i int) {
	for wait := comebackLeast; f.ctx.Err() == nil; wait = min(2*wait, comebackMost) {
		if f.session(i, rand.IntN(len(f.Replicas))) {
			wait = comebackLeast
		}
		_ = f.pause(wait/2 + rand.N(wait/2))
	}
}

// session runs one session of a device, and reports whether the device came online in it.
func (f *deviceFleet) session(i, replica int) bool {
	f.dialing <- struct{}{}
	nc, err := f.Dial(f.ctx, "tcp", f.Replicas[replica].Address)
	<-f.dialing
	if err != nil {
		return false
	}
	defer nc.Close()
	defer context.AfterFunc(f.ctx, func() { _ = nc.Close() })()
	p, err := client.Open(nc)
	if err != nil {
		return false
	}
	if err := p.Join(deviceRealm, fmt.Sprint("d", i), deviceSecret); err != nil {
		// Count only WAMP errors. Other errors come from a router that is stopping or was killed.
		if strings.Contains(err.Error(), "wamp.error.") {
			f.noteRefusal(err.Error())
		}
		return false
	}
	f.logins.Add(1)
	if !f.setUp(p, i) {
		return false
	}
	f.online.Add(1)
	defer f.online.Add(-1)
	f.at[replica].Add(1)
	defer f.at[replica].Add(-1)
	var m wamp.Message
	for p.Next(&m) == nil && m.Type != wamp.Goodbye {
	}
	return true
}

func statusTopic(i int) string { return fmt.Sprintf("device.d%d.status", i) }

func (f *deviceFleet) setUp(p *client.Plain, i int) bool {
	retain := map[string]any{"retain": true, "acknowledge": true}
	requests := []*wamp.Message{
		{Type: wamp.Call, URI: "wamp.session.add_testament", Payload: wamp.MustPayload(wamp.MessagePack,
			[]any{statusTopic(i), []any{"offline"}, map[string]any{}}, map[string]any{"publish_options": retain})},
		{Type: wamp.Publish, URI: statusTopic(i), Dict: wamp.MustDict(wamp.MessagePack, retain), Payload: wamp.MustPayload(wamp.MessagePack, []any{"online"}, nil)},
	}
	for k := range deviceProcedures {
		requests = append(requests, &wamp.Message{Type: wamp.Register, URI: fmt.Sprintf("device.d%d.p%d", i, k)})
	}
	for n, request := range requests {
		request.Request = wamp.ID(n + 1)
	}
	if p.Send(requests...) != nil {
		return false
	}
	var m wamp.Message
	for range requests {
		if p.Next(&m) != nil || m.Type == wamp.Goodbye {
			return false
		}
		if m.Type == wamp.Error {
			if !strings.Contains(string(m.Payload.Args), "ends this session") {
				f.noteRefusal(m.URI)
			}
			return false
		}
	}
	return true
}

func (f *deviceFleet) noteRefusal(why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refused[strings.Clone(why)]++
}

// awaitAll waits until all devices are online, and none of them at the given replicas.
func (f *deviceFleet) awaitAll(ended ...*lab.Replica) error {
	for _, r := range ended {
		for f.at[r.Number()].Load() > 0 && f.pause(10*time.Millisecond) == nil {
		}
	}
	for f.online.Load() < int64(f.count) {
		if err := f.pause(10 * time.Millisecond); err != nil {
			return fmt.Errorf("%d of %d devices are online: %w", f.online.Load(), f.count, err)
		}
	}
	return nil
}

// rollOut restarts each router when the previous one is ready, and returns how long it took until all devices were back.
// The last router is restarted first, so that it has devices again at the end.
func (f *deviceFleet) rollOut(b *Bench, service *bystander) (time.Duration, error) {
	begun := time.Now()
	for _, r := range slices.Backward(f.Replicas) {
		before := member(r)
		service.stopping.Store(r)
		if err := r.Terminate(); err != nil {
			return 0, err
		}
		if err := f.startAgain(r, before); err != nil {
			return 0, err
		}
		for r.State() == nil || !r.State().Ready {
			if err := f.pause(10 * time.Millisecond); err != nil {
				return 0, err
			}
		}
		b.logf("%s is restarted; %d devices are online", r.Name, f.online.Load())
	}
	service.stopping.Store(nil)
	err := f.awaitAll()
	return time.Since(begun), err
}

// killLast kills the last router. It returns how long all devices took to come back, and how many devices have a wrong presence state.
// The watcher subscribes after the rollout and reads each topic, so it also sees wrong states that the rollout has left.
func (f *deviceFleet) killLast() (took time.Duration, wrong int, err error) {
	watcher, err := f.watch()
	if err != nil {
		return 0, 0, err
	}
	defer watcher.Close()
	if err := f.pause(presenceSettles); err != nil {
		return 0, 0, err
	}
	wrong = f.notOnline()
	victim := f.Replicas[len(f.Replicas)-1]
	begun := time.Now()
	if err := victim.Kill(); err != nil {
		return 0, 0, err
	}
	if err := f.awaitAll(victim); err != nil {
		return 0, 0, err
	}
	took = time.Since(begun)
	if err := f.pause(presenceSettles); err != nil {
		return 0, 0, err
	}
	wrong += f.notOnline()
	_ = watcher.Close()
	later, err := f.watch()
	if err != nil {
		return 0, 0, err
	}
	defer later.Close()
	err = f.pause(presenceSettles)
	return took, wrong + f.notOnline(), err
}

// watch subscribes to the status of each device, and rebuilds f.state from the events.
func (f *deviceFleet) watch() (*client.Plain, error) {
	nc, err := f.Dial(f.ctx, "tcp", f.Replicas[0].Address)
	if err != nil {
		return nil, err
	}
	p, err := client.Open(nc)
	if err == nil {
		err = p.Join(deviceRealm, "", "")
	}
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	f.mu.Lock()
	clear(f.state)
	f.mu.Unlock()
	subscribed := make(chan struct{})
	f.running.Go(func() { f.readStates(p, subscribed) })
	options := wamp.MustDict(wamp.MessagePack, map[string]any{"get_retained": true})
	for i := 0; i < f.count && err == nil; i++ {
		err = p.Send(&wamp.Message{Type: wamp.Subscribe, Request: wamp.ID(i + 1), URI: statusTopic(i), Dict: options})
	}
	select {
	case <-subscribed:
	case <-f.ctx.Done():
		err = f.ctx.Err()
	}
	return p, err
}

func (f *deviceFleet) readStates(p *client.Plain, subscribed chan<- struct{}) {
	topics := map[wamp.ID]string{}
	var m wamp.Message
	for p.Next(&m) == nil {
		switch m.Type {
		case wamp.Subscribed:
			if topics[m.ID] = statusTopic(int(m.Request) - 1); len(topics) == f.count {
				close(subscribed)
			}
		case wamp.Event:
			f.mu.Lock()
			f.state[topics[m.ID]] = string(m.Payload.Args)
			f.mu.Unlock()
		}
	}
}

func (f *deviceFleet) notOnline() (wrong int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range f.count {
		if !strings.HasSuffix(f.state[statusTopic(i)], "online") {
			wrong++
		}
	}
	return wrong
}
