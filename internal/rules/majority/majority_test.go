package majority

import "testing"

// isMajority is a direct implementation of the rule that the comment of Supporters states.
func isMajority(own int64, voters []Voter) bool {
	largest := own
	for _, v := range voters {
		largest = max(largest, v.Size)
	}
	among := func(n int64) bool {
		var count int64
		for _, v := range voters {
			if v.MinSize <= n && v.Size != UnknownSize && v.Size <= n {
				count++
			}
		}
		return 2*count > n
	}
	return own == 0 || among(own) || among(largest)
}

func sideOf(own int64, voters ...Voter) *Supporters {
	side := NewSupporters(own)
	for _, v := range voters {
		side.Add(v)
	}
	return &side
}

// numbered returns the routers with the numbers from first to last.
func numbered(first, last, size int64) (voters []Voter) {
	for number := first; number <= last; number++ {
		voters = append(voters, Voter{MinSize: number + 1, Size: size})
	}
	return voters
}

func TestEverySideOfFourRouters(t *testing.T) {
	const routers = 4
	var extend func(voters []Voter, number int64)
	extend = func(voters []Voter, number int64) {
		if number == routers {
			for own := range int64(routers + 1) {
				got := sideOf(own, voters...).IsMajority()
				if got != isMajority(own, voters) {
					t.Fatalf("with the size %d, IsMajority of %+v is %t, want %t", own, voters, got, !got)
				}
			}
			return
		}
		extend(voters, number+1)
		for size := int64(UnknownSize); size <= routers; size++ {
			extend(append(voters, Voter{MinSize: number + 1, Size: size}), number+1)
			extend(append(voters, Voter{Size: size}), number+1)
		}
	}
	extend(make([]Voter, 0, routers), 0)
}

func TestTwoRunsOfANumberedRouterCountOnce(t *testing.T) {
	run := Voter{MinSize: 1, Size: 3}
	if sideOf(3, run, run).IsMajority() {
		t.Error("two runs of one router are a majority of three")
	}
}

func TestHighNumbers(t *testing.T) {
	for _, test := range []struct {
		name              string
		size, first, last int64
		want              bool
	}{
		{"high numbers do not count in a small cluster", 3, 63, 66, false},
		{"33 of 64", 64, 31, 63, true},
		{"32 of 64, and one that is left out", 64, 32, 64, false},
		{"51 of 100, and one that is left out", 100, 49, 100, true},
		{"50 of 100, and one that is left out", 100, 50, 100, false},
	} {
		got := sideOf(test.size, numbered(test.first, test.last, test.size)...).IsMajority()
		if got != test.want {
			t.Errorf("%s: IsMajority is %t, want %t", test.name, got, test.want)
		}
	}
}

func TestIsComplete(t *testing.T) {
	for _, test := range []struct {
		name string
		side *Supporters
		want bool
	}{
		{"all three routers are present", sideOf(3, numbered(0, 2, 3)...), true},
		{"three routers without numbers", sideOf(3, Voter{Size: 3}, Voter{Size: 3}, Voter{Size: 3}), true},
		{"two of three routers, and one whose number is too high", sideOf(3, numbered(1, 3, 3)...), false},
		{"three routers that already expect four", sideOf(3, numbered(0, 2, 4)...), false},
		{"the policy AllSides", sideOf(0, Voter{}), false},
	} {
		got := test.side.IsComplete()
		if got != test.want {
			t.Errorf("%s: IsComplete is %t, want %t", test.name, got, test.want)
		}
	}
}

func TestMinSize(t *testing.T) {
	for _, test := range []struct {
		prefix, name string
		want         int64
	}{
		{"demo-", "demo-0", 1},
		{"demo-", "demo-70", 71},
		{"demo-", "demo-a", 0},
		{"demo-", "demo--1", 0},
		{"demo-", "7", 0},
		{"", "7", 0},
	} {
		got := MinSize(test.prefix, test.name)
		if got != test.want {
			t.Errorf("MinSize(%q, %q) is %d, want %d", test.prefix, test.name, got, test.want)
		}
	}
}
