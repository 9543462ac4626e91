package growth

import (
	"bytes"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/coverage"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
)

func TestMain(m *testing.M) {
	if testing.CoverMode() == "atomic" {
		unlockCounters(m)
		debug.SetGCPercent(400) // The routers are small and short-lived, so collect garbage less often.
	}
	m.Run()
}

// unlockCounters makes the coverage counters readable. A test program allows that only after its coverage
// report, which it writes at the end of the first m.Run. So this runs no tests, and discards the output.
func unlockCounters(m *testing.M) {
	discard, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		log.Fatal(err)
	}
	defer discard.Close()
	flag.Parse()
	selection := flag.Lookup("test.run").Value
	selected := selection.String()
	stdout := os.Stdout
	stderr := os.Stderr
	defer func() {
		_ = selection.Set(selected) // Set cannot fail for a string flag.
		os.Stdout = stdout
		os.Stderr = stderr
	}()
	_ = selection.Set("^$")
	os.Stdout = discard
	os.Stderr = discard
	m.Run()
}

// block identifies a basic block of the router.
type block struct{ pkg, function, index uint64 }

// work records how often each block ran.
type work struct {
	blocks map[block]uint64
	// file has the same counters in the format of runtime/coverage.
	file []byte
	// allocated is the number of bytes that the process allocated, the clients of the test included.
	allocated uint64
}

// count returns the work of all goroutines while f runs.
func count(t *testing.T, f func()) work {
	t.Helper()
	if err := coverage.ClearCounters(); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	var file bytes.Buffer
	if err := coverage.WriteCounters(&file); err != nil {
		t.Fatal(err)
	}
	blocks := map[block]uint64{}
	_, err := visitCounters(file.Bytes(), func(b block, runs uint64) uint64 {
		if runs > 0 {
			blocks[b] = runs
		}
		return runs
	})
	if err != nil {
		t.Fatalf("reading the coverage counters: %v", err)
	}
	return work{blocks: blocks, file: file.Bytes(), allocated: after.TotalAlloc - before.TotalAlloc}
}

func (w work) total() (sum uint64) {
	for _, runs := range w.blocks {
		sum += runs
	}
	return sum
}

// keepLeast lowers each counter to the minimum of this and another measurement of the same operation.
func (w *work) keepLeast(other work) {
	w.allocated = min(w.allocated, other.allocated)
	for block, runs := range w.blocks {
		w.blocks[block] = min(runs, other.blocks[block])
	}
}

// counterHeader is the start of a counter file with one segment, as defined in Go's package internal/coverage. The
// tests parse the file themselves, because running go tool covdata would take longer than the measurements.
type counterHeader struct {
	Magic    [4]byte
	Version  uint32
	MetaHash [16]byte
	Flavor   uint8
	_        [7]byte

	Functions                uint64
	StringsSize, OptionsSize uint32
}

// visitCounters calls visit for each counter of a file, and returns a copy with the values that visit returns.
func visitCounters(file []byte, visit func(b block, runs uint64) uint64) ([]byte, error) {
	const version, flavorVarint = 1, 2
	in := bytes.NewBuffer(file)
	var header counterHeader
	if err := binary.Read(in, binary.LittleEndian, &header); err != nil {
		return nil, err
	}
	if header.Version != version || header.Flavor != flavorVarint {
		return nil, fmt.Errorf("unknown format: version %d, flavor %d", header.Version, header.Flavor)
	}
	if header.Functions == 0 {
		return nil, errors.New("no code was counted")
	}
	in.Next(int(header.StringsSize + header.OptionsSize))
	out := bytes.Clone(file[:len(file)-in.Len()])
	var failure error
	next := func() uint64 {
		value, err := binary.ReadUvarint(in)
		if err != nil {
			failure = err
		}
		return value
	}
	for range header.Functions {
		counters := next()
		pkg := next()
		function := next()
		for _, value := range []uint64{counters, pkg, function} {
			out = binary.AppendUvarint(out, value)
		}
		for index := range counters {
			out = binary.AppendUvarint(out, visit(block{pkg, function, index}, next()))
		}
	}
	return append(out, in.Bytes()...), failure
}

// location is where a block is in the source.
type location struct {
	// function is the qualified name, such as registry.CalleeList.withChanges.
	function string
	position string
}

// locations caches the source locations that locate has read.
var locations = map[block]location{}

// locate returns the location of a block that ran.
func (w work) locate(t *testing.T, b block) location {
	t.Helper()
	if _, known := locations[b]; !known {
		w.readLocations(t)
	}
	found, known := locations[b]
	if !known {
		t.Fatalf("go tool covdata does not list the block %v", b)
	}
	return found
}

var dumpedBlock = regexp.MustCompile(`^\d+: L(\d+):.* = (\d+)$`)

// readLocations adds the blocks of the functions that ran to locations. go tool covdata prints locations and
// counters but no identifiers, so it gets a file in which each counter is the number of its block.
func (w work) readLocations(t *testing.T) {
	t.Helper()
	numbered := map[string]block{}
	file, err := visitCounters(w.file, func(b block, _ uint64) uint64 {
		numbered[strconv.Itoa(len(numbered)+1)] = b
		return uint64(len(numbered))
	})
	if err != nil {
		t.Fatal(err)
	}
	var function, source string
	for line := range strings.SplitSeq(dump(t, file), "\n") {
		key, value, _ := strings.Cut(line, ": ")
		switch key {
		case "Func":
			function = strings.TrimPrefix(value, "*")
		case "Srcfile":
			source = strings.TrimPrefix(value, "github.com/wamp-operator/wamp-operator/")
		}
		match := dumpedBlock.FindStringSubmatch(line)
		if match == nil {
			continue
		}
		if b, ok := numbered[match[2]]; ok {
			locations[b] = location{function: path.Base(path.Dir(source)) + "." + function, position: source + ":" + match[1]}
		}
	}
}

// dump returns a counter file as text.
func dump(t *testing.T, file []byte) string {
	t.Helper()
	dir := t.TempDir()
	if err := coverage.WriteMetaDir(dir); err != nil {
		t.Fatal(err)
	}
	metaHash := file[8:24]
	if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("covcounters.%x.1.1", metaHash)), file, 0o600); err != nil {
		t.Fatal(err)
	}
	covdata := exec.CommandContext(t.Context(), "go", "tool", "covdata", "debugdump", "-live", "-i", ".")
	covdata.Dir = dir // The directory is not passed with -i, which would split the path at its commas.
	text, err := covdata.CombinedOutput()
	if err != nil {
		t.Fatalf("go tool covdata: %v\n%s", err, text)
	}
	return string(text)
}
