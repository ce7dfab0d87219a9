package who

import (
	"cmp"
	"strconv"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

// changeColumns are the columns of -o csv. WHO is the user that the request ran as, and THROUGH the impersonator.
var changeColumns = []string{
	"TIME", "NAMESPACE", "CREDENTIAL", "OPERATION", "WHO", "THROUGH", "WITH", "ANSWER", "EFFECT", "KIND", "PERSON", "SIGNATURE", "SOURCE",
	"OPERATION_ID",
}

func (s *Search) writeHeader() error {
	if s.Output != "csv" {
		return nil
	}
	return cli.WriteCSV(s.Out, changeColumns)
}

func (a *answer) csvCells() []string {
	with, code := a.Token, ""
	switch {
	case a.Pod != "" && a.Token != "":
		with += " of pod " + a.Pod
	case a.Pod != "":
		with = "pod " + a.Pod
	}
	if a.Code != 0 {
		code = strconv.Itoa(a.Code)
	}
	return []string{
		a.Time.UTC().Format("2006-01-02T15:04:05.000Z"), a.Namespace, a.Credential, a.What, cmp.Or(a.ActingAs, a.Who), a.Through,
		with, code, string(a.Effect), string(a.Kind), a.Person, string(a.Signature), a.Source, a.OperationID,
	}
}
