package logfile

// Tables in JSON: columns and rows, pairs of a name and a value, and rows without names.

import (
	"bytes"
	"slices"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// widestRow bounds the arrays that are taken for one record.
const widestRow = 1024

func isRows(name *fieldName) bool {
	return slices.Contains([]string{"rows", "datarows", "values", "data"}, name.folded)
}

// columnsAmong returns the column names of a table, or nil if the members are not those of one.
func columnsAmong(members []member) (columns []string) {
	for _, m := range members {
		list := m.value
		switch m.name.folded {
		case "schema":
			if isObject(list) {
				list = jsonscan.Get(list, "fields")
			}
		case "columns", "fields", "meta":
		default:
			continue
		}
		for column := range jsonscan.Elements(list) {
			if isObject(column) {
				column = jsonscan.Get(column, "name", "Name", "ColumnName", "text")
			}
			columns = append(columns, unquote(column))
		}
		if columns != nil {
			break
		}
	}
	return columns
}

// cellsOf returns the cells of a row that is an array, or that has the layout of Athena or BigQuery. Otherwise it returns nil.
// It stops after one cell more than widestRow.
func cellsOf(row []byte) (cells [][]byte) {
	for name, value := range jsonscan.Members(row) {
		if string(name) != "Data" && string(name) != "f" {
			return nil
		}
		row = value
	}
	for cell := range jsonscan.Elements(row) {
		if inner := jsonscan.Get(cell, "VarCharValue", "v"); inner != nil {
			cell = inner
		}
		if cells = append(cells, cell); len(cells) > widestRow {
			break
		}
	}
	return cells
}

// headerOf returns the names in the first row of a list, if it is a header.
func headerOf(row []byte) (names []string) {
	for _, cell := range cellsOf(row) {
		if !isString(cell) {
			return nil
		}
		names = append(names, unquote(cell))
	}
	if !isHeader(names) {
		return nil
	}
	return names
}

// namedRow returns a row as an object. appendCell appends the cell of a column as JSON.
func namedRow(columns []string, appendCell func(to []byte, column int) []byte) []byte {
	object := append(make([]byte, 0, 2<<10), '{')
	for i, column := range columns {
		object = append(appendCell(append(appendQuoted(object, column), ':'), i), ',')
	}
	return closed(object)
}

// pairsAsObject converts the record of Logs Insights or the attributes of OTLP. It returns nil for any other array.
func pairsAsObject(array []byte) []byte {
	var names []string
	var values [][]byte
	for pair := range jsonscan.Elements(array) {
		var name, value []byte
		for member, content := range jsonscan.Members(pair) {
			switch string(member) {
			case "field", "key", "name":
				name = content
			case "value":
				value = content
			default:
				return nil
			}
		}
		if !isString(name) || len(names) == widestRow && !isHeader(names) {
			return nil
		}
		if typed := jsonscan.Get(value, "stringValue", "intValue"); typed != nil {
			value = typed
		}
		if value != nil {
			names, values = append(names, unquote(name)), append(values, value)
		}
	}
	if names == nil {
		return nil
	}
	return namedRow(names, func(to []byte, i int) []byte { return append(to, values[i]...) })
}

// unnamedCells returns the cells of an array that is one record, such as a time and a line. For a list of records, it
// returns nil.
func unnamedCells(array []byte) [][]byte {
	cells := cellsOf(array)
	if len(cells) > widestRow && !slices.ContainsFunc(cells, isFinalStage) {
		return nil
	}
	lines := 0
	for _, cell := range cells {
		switch {
		case isString(cell) && mayHoldEvent(cell):
			lines++
		case cell[0] != '{' && cell[0] != '[' && string(cell) != "null":
			return cells
		}
	}
	if lines > 0 && (len(cells) == 1 || hasNestedCell(cells)) {
		return cells
	}
	return nil
}

func hasNestedCell(cells [][]byte) bool {
	const mostCompared = 16
	var bare [][]byte
	for _, cell := range cells[:min(len(cells), mostCompared)] {
		bare = append(bare, appendBare(nil, cell))
	}
	return slices.ContainsFunc(bare, func(inner []byte) bool {
		return slices.ContainsFunc(bare, func(outer []byte) bool {
			return len(outer) > len(inner) && mayHoldEvent(inner) && bytes.Contains(outer, inner)
		})
	})
}
