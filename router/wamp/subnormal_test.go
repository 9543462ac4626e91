package wamp

import (
	"fmt"
	"math"
	"math/big"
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
			if got, ok := parseExtreme(text); !ok || got != want {
				t.Fatalf("%s is read as %v, %v, want %v, true", text, got, ok, want)
			}
		}
	}
}

// parseExtreme handles numbers at the limits of float64 in any notation, because strconv takes 10 to 30 µs for each of them.
func TestExtremeNumbersNeedNoStrconvInAnySpelling(t *testing.T) {
	for _, text := range []string{
		"5e-0324", "-0.00000000001E-299", "4.94065645841246544177e-324", "1000000000000000000e-348", "2e308", "-1E+309",
		"1.797693134862315808e308", "1.79769313486231580793e308", "1.79769313486231580794e308", "2.4703282292062327208829e-324",
	} {
		want, _ := strconv.ParseFloat(text, 64)
		if got, ok := parseExtreme(text); !ok || math.Float64bits(got) != math.Float64bits(want) {
			t.Errorf("%s is read as %v, %v; want %v, true", text, got, ok, want)
		}
	}
}

func TestNumbersBetweenTwoDoublesAreRoundedAsByStrconv(t *testing.T) {
	check := func(text string) {
		t.Helper()
		want, wantErr := strconv.ParseFloat(text, 64)
		if got, err := parseDouble(text); math.Float64bits(got) != math.Float64bits(want) || (err == nil) != (wantErr == nil) {
			t.Fatalf("%s is read as %v, %v; want %v, %v", text, got, err, want, wantErr)
		}
	}
	for _, text := range []string{"-0e-400", "1e99999999999", "-1.00000000000000000001e-99999999999", "9.99999999999999999999e-325"} {
		check(text)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		// Favor the smallest and the largest binary exponents.
		exponent := []uint64{0, 0, 1, 2046, random.Uint64N(2047), random.Uint64N(2047)}[random.IntN(6)]
		below := math.Float64frombits(exponent<<52 | random.Uint64()>>(12+random.IntN(53)))
		middle := new(big.Float).SetPrec(60).Add(big.NewFloat(below), big.NewFloat(math.Nextafter(below, math.MaxFloat64)))
		middle.SetMantExp(middle, -1)
		for _, decimals := range []int{random.IntN(19), 19, 20 + random.IntN(20), 800} {
			check(middle.Text('e', decimals))
			check("-" + middle.Text('E', decimals))
		}
	}
}
