package envelope

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// collect reads all items of a body.
func collect(body io.Reader) (items []string, err error) {
	err = NewSplitter(body).Each(func(r Record) error {
		items = append(items, string(r.Text))
		return nil
	})
	return items, err
}

func TestItemsAreFoundWhereverTheyStandInTheList(t *testing.T) {
	f := func(body string, want ...string) {
		t.Helper()
		for _, reader := range []io.Reader{
			strings.NewReader(body), iotest.OneByteReader(strings.NewReader(body)), iotest.DataErrReader(strings.NewReader(body)),
		} {
			got, err := collect(reader)
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	}
	f(`{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[{"a":1},{"b":[2,{}]}]}`, `{"a":1}`, `{"b":[2,{}]}`)
	f(`{"items":[]}`)
	f(`{"a":1}{"b":2} [3] [{"records":[4]},{"records":[5]}]`, `{"a":1}`, `{"b":2}`, `3`, `4`, `5`)
	deep := strings.Repeat("[", 100_000) + strings.Repeat("]", 100_000)
	f(`{"items":[`+deep+`,1]}`, deep, `1`)
	f(" { \"items\" : [ {\n} , 1 ,\"]\",null\t,true ] , \"kind\" : 7 } \r\n", "{\n}", `1`, `"]"`, `null`, `true`)
	f(`{"items":[{"a":"\"}],\\"},{}]}`, `{"a":"\"}],\\"}`, `{}`)
	f(`{"items":null,"items":[1]}`, `1`)
	f(`{"metadata":{"items":[1]},"itemsOfOthers":[2],"item":[3],"items":[4]}`, `4`)
	f("{\"items\":[{\"a\":1,\"a\":\"\xff\"}]}", "{\"a\":1,\"a\":\"\xff\"}") // as a client's patch may stand in an event
}

func TestABodyThatIsNoListGivesTheItemsBeforeThePlaceAndIsNotQuoted(t *testing.T) {
	f := func(body, rest string, before ...string) {
		t.Helper()
		got, err := collect(strings.NewReader(body))
		require.ErrorIs(t, err, ErrSyntax, body)
		require.NotContains(t, err.Error(), "secret")
		require.Equal(t, before, got, body)
		s := NewSplitter(strings.NewReader(body))
		require.Error(t, s.Each(func(Record) error { return nil }))
		unread, err := io.ReadAll(s.Rest())
		require.NoError(t, err)
		require.Equal(t, rest, string(unread), body)
	}
	f(`secret`, `secret`)
	f(`{`, `{`)
	f(`{"items":[1,{"secret":`, `{"secret":`, "1")
	f(`{"items":[1,2`, `2`, "1")
	f(`{"items":[1 secret]}`, `secret]}`, "1")
	f(`{"items":[{"a":1},{"b":]}, 3]}`, `{"b":]}, 3]}`, `{"a":1}`)
}

func TestReadErrorsAndThoseOfTheCallerComeBackAsTheyAre(t *testing.T) {
	broken := errors.New("broken")
	got, err := collect(io.MultiReader(strings.NewReader(`{"items":[1,2`), iotest.ErrReader(broken)))
	require.ErrorIs(t, err, broken)
	require.Equal(t, []string{"1"}, got)
	_, err = collect(io.MultiReader(strings.NewReader(`{"items":[1]}`), iotest.ErrReader(broken)))
	require.ErrorIs(t, err, broken)
	err = NewSplitter(strings.NewReader(`{"items":[1,2]}`)).Each(func(Record) error { return broken })
	require.ErrorIs(t, err, broken)
}

// FuzzItems holds that of every JSON that encoding/json takes for a list the same items are found, whatever the reads.
func FuzzItems(f *testing.F) {
	f.Add([]byte(`{"kind":"EventList","items":[{"a":"\"}]"},[1,{}],"x",-1e4,null]}`))
	f.Add([]byte(`{"items":[{"a":1},{"b":`))
	f.Add([]byte("{\"\\u0069tems\":[1], \"items\" :[ \"\\\\\" ]\n}"))
	listNames := regexp.MustCompile(`"(items|records|events|entries)"|\\u`)
	f.Fuzz(func(t *testing.T, body []byte) {
		got, err := collect(bytes.NewReader(body))
		again, errAgain := collect(iotest.OneByteReader(bytes.NewReader(body)))
		require.Equal(t, got, again)
		require.Equal(t, err, errAgain)

		var members map[string]json.RawMessage
		var want []json.RawMessage
		if len(listNames.FindAll(body, 2)) != 1 || !bytes.Contains(body, []byte(`"items"`)) || json.Unmarshal(body, &members) != nil || json.Unmarshal(members["items"], &want) != nil || want == nil {
			return
		}
		require.NoError(t, err)
		require.Len(t, got, len(want))
		for i := range want {
			require.Equal(t, string(want[i]), got[i])
		}
	})
}
