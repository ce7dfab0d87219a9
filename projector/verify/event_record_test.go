package verify

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
)

// fill sets every field that it reaches, so that a field which is added to Event fails the test until it is encoded.
// Pointers, lists and maps are nil or not empty.
func fill(random *rand.Rand, v reflect.Value) {
	if v.Type() == reflect.TypeFor[time.Time]() {
		const year9999 = 253_370_764_800
		v.Set(reflect.ValueOf(time.Unix(random.Int64N(year9999), random.Int64N(1e9)).UTC()))
		return
	}
	filled := func(t reflect.Type) reflect.Value {
		item := reflect.New(t).Elem()
		fill(random, item)
		return item
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(strings.Repeat([]string{"a", "ü", "\x00", `"`}[random.IntN(4)], 1+random.IntN(200)))
	case reflect.Int:
		v.SetInt(random.Int64N(2000) - 1000)
	case reflect.Struct:
		for i := range v.NumField() {
			fill(random, v.Field(i))
		}
	case reflect.Pointer:
		if random.IntN(2) == 0 {
			v.Set(filled(v.Type().Elem()).Addr())
		}
	case reflect.Slice:
		for range random.IntN(3) {
			v.Set(reflect.Append(v, filled(v.Type().Elem())))
		}
	case reflect.Map:
		for i := range random.IntN(3) {
			if i == 0 {
				v.Set(reflect.MakeMap(v.Type()))
			}
			v.SetMapIndex(filled(v.Type().Key()), filled(v.Type().Elem()))
		}
	default:
		panic("cannot fill " + v.Type().String())
	}
}

func TestEventRecord(t *testing.T) {
	roundTrip := func(e event.Event) event.Event { return readEvent(string(appendEvent(nil, &e))) }
	t.Run("keeps every field", func(t *testing.T) {
		for seed := range uint64(500) {
			var e event.Event
			fill(rand.New(rand.NewPCG(seed, 0)), reflect.ValueOf(&e).Elem())
			require.Equal(t, e, roundTrip(e), "seed %d", seed)
		}
	})
	t.Run("keeps an event without fields", func(t *testing.T) {
		assert.Equal(t, event.Event{}, roundTrip(event.Event{}))
	})
	t.Run("keeps an impersonated user who has any field", func(t *testing.T) {
		for _, user := range []event.User{{Username: "a"}, {UID: "1"}, {Groups: []string{"g"}}, {Extra: map[string][]string{"k": {"v"}}}} {
			assert.Equal(t, &user, roundTrip(event.Event{ImpersonatedUser: &user}).ImpersonatedUser)
		}
		assert.Nil(t, roundTrip(event.Event{ImpersonatedUser: &event.User{}}).ImpersonatedUser)
	})
}
