package jsonscan

import "slices"

const maxLists = 3 // lists within lists

var listNames = []string{"items", "records", "events", "entries"}

// A Splitter divides documents into records. A document is a record, a list of records, or a page: an object that has such a
// list under one of the listNames.
type Splitter struct {
	In *Window
	// Record is called while the record is In's consumed text. depth is that of its deepest nesting.
	Record func(depth int) error
	// BeginPage and EndPage are called around the records of a page. EndPage gets the page with its lists emptied.
	BeginPage func()
	EndPage   func(page []byte)
}

// Split reads all documents, and stops at the first error.
func (s *Splitter) Split() error {
	return s.In.Documents(func() error { return s.value(0) })
}

func (s *Splitter) value(level int) error {
	switch next := s.In.Begin(); {
	case next == '[' && level == 0:
		return s.In.Elements(func() error { return s.value(1) })
	case next == '{' && level < maxLists:
		return s.object(level)
	}
	_, depth, err := s.In.Value(s.In.Limit)
	if err != nil {
		return err
	}
	return s.Record(depth)
}

func (s *Splitter) object(level int) error {
	var page []byte
	deepest := 0
	err := s.In.Members(func(name []byte) error {
		if slices.Contains(listNames, string(name)) && s.In.Peek() == '[' {
			s.BeginPage()
			page = append(append(page, s.In.Consumed()...), '[')
			return s.In.Elements(func() error { return s.value(level + 1) })
		}
		_, depth, err := s.In.Value(s.In.Limit)
		deepest = max(deepest, depth)
		return err
	})
	if err != nil {
		return err
	}
	if page == nil {
		return s.Record(deepest + 1)
	}
	s.EndPage(append(page, s.In.Consumed()...))
	return nil
}
