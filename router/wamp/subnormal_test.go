package wamp

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestTinyNumbersAreRoundedAsByStrconv(t *testing.T) {
	mantissas := []string{
		"0", "-0.0", "1", "-5", "0.0007", "2.4703282292062327", "2.4703282292062328", "2.2250738585072011", "2.2250738585072012",
		"4.4501477170144023", "4.4501477170144028", "9999999999999999999", "18446744073709551616",
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		mantissas = append(mantissas, fmt.Sprint(random.Uint64()>>random.IntN(64)), fmt.Sprintf("%.*f", random.IntN(20), random.NormFloat64()))
	}
	for _, mantissa := range mantissas {
		for exponent := 295; exponent <= 350; exponent++ {
			text := fmt.Sprintf("%s%c-%d", mantissa, "eE"[random.IntN(2)], exponent)
			want, _ := strconv.ParseFloat(text, 64)
			value, err := Value{Format: JSON, Raw: []byte(text)}.Any()
			got, ok := value.(float64)
			if !ok || math.Float64bits(got) != math.Float64bits(want) {
				t.Fatalf("%s is read as %v, %v; want %v", text, value, err, want)
			}
		}
	}
}

func TestSubnormalNumbersNeedNoStrconv(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		want := math.Float64frombits(max(1, random.Uint64()>>(12+random.IntN(52))))
		for _, precision := range []int{-1, 16, 18} {
			text := strconv.FormatFloat(want, 'e', precision, 64)
			if got, ok := parseSubnormal(text); !ok || got != want {
				t.Fatalf("%s is read as %v, %v", text, got, ok)
			}
		}
	}
}
