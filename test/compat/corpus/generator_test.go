package corpus

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// A section is a group of settings for one service.
type section struct {
	name     string
	settings [][2]string
}

// A format renders sections as the keys of a Secret.
type format struct {
	name   string
	render func([]section) map[string]string
}

// file is a format of one key. Its patterns take the name of the section, and those of a setting also its name and value.
func file(key, start, setting, end string) format {
	return format{key, func(sections []section) map[string]string {
		var text strings.Builder
		for _, s := range sections {
			fill := func(pattern string, pair [2]string) {
				text.WriteString(strings.NewReplacer("{section}", s.name, "{SECTION}", strings.ToUpper(s.name),
					"{name}", pair[0], "{NAME}", strings.ToUpper(pair[0]), "{value}", pair[1]).Replace(pattern))
			}
			fill(start, [2]string{})
			for _, pair := range s.settings {
				fill(setting, pair)
			}
			fill(end, [2]string{})
		}
		return map[string]string{key: text.String()}
	}}
}

func separateKeys(sections []section) map[string]string {
	keys := map[string]string{}
	for _, s := range sections {
		for _, pair := range s.settings {
			keys[strings.ToUpper(s.name+"_"+pair[0])] = pair[1]
		}
	}
	return keys
}

var formats = []format{
	{"keys", separateKeys},
	file("app.env", "", "{SECTION}_{NAME}={value}\n", ""),
	file("app.properties", "", "app.{section}.{name} = {value}\n", ""),
	file("app.ini", "[{section}]\n", "{name} = {value}\n", "\n"),
	file("app.toml", "[{section}]\r\n", "{name} = \"{value}\"\r\n", ""),
	file("app.yaml", "{section}:\n", "  {name}: {value}\n", ""),
	file("app.json", "\"{section}\": {\n", "  \"{name}\": \"{value}\",\n", "  \"enabled\": true\n},\n"),
	file("app.hcl", "{section} {\n", "  {name} = \"{value}\"\n", "}\n"),
	file("app.xml", "<{section}>\n", "  <{name}>{value}</{name}>\n", "</{section}>\n"),
	file("attributes.xml", "<{section}", " {name}=\"{value}\"", "/>\n"),
	file("connections", "{section}: ", "{name}={value};", "\n"),
}

func pick(random *rand.Rand, options ...string) string { return options[random.IntN(len(options))] }

// otherService has the word of the username in another meaning.
func otherService(random *rand.Rand, name string) section {
	user := [2]string{pick(random, "user", "username"), "<u>"}
	return section{name, [][][2]string{
		{user, {"password", "c4Hs9XeN2mVa7KdW"}},
		{user, {"password", "${" + strings.ToUpper(name) + "_SECRET}"}},
		{user, {"token", "t0ken"}},
		{user},
		{{"theme", "<u>"}},
	}[random.IntN(5)]}
}

// generateShapes writes this database's settings beside those of other services, in random formats, names and orders.
func generateShapes(seed uint64, count int) (shapes []shape) {
	random := rand.New(rand.NewPCG(seed, 0))
	for i := range count {
		f := formats[random.IntN(len(formats))]
		userName := pick(random, "user", "user", "username", "username", "login", "uid", "owner", "account")
		passwordName := pick(random, "password", "password", "pass", "pwd", "secret")
		own := section{pick(random, "db", "database", "orders", "primary"), [][2]string{{"host", "db"}, {userName, "<U>"}, {passwordName, "<P>"}}}
		isUsual := strings.HasPrefix(userName, "user") && passwordName != "secret"
		refersToKey := f.name != "keys" && random.IntN(4) == 0
		if refersToKey {
			own.settings[2][1] = "${DB_PASSWORD}"
		}
		random.Shuffle(len(own.settings), func(a, b int) { own.settings[a], own.settings[b] = own.settings[b], own.settings[a] })
		sections := []section{own}
		for _, name := range []string{"smtp", "billing"} {
			if random.IntN(3) == 0 {
				sections = append(sections, otherService(random, name))
			}
		}
		random.Shuffle(len(sections), func(a, b int) { sections[a], sections[b] = sections[b], sections[a] })
		s := shape{Name: fmt.Sprintf("generated-%d-%s", i, f.name), Ordinary: isUsual && len(sections) == 1, Keys: f.render(sections)}
		if refersToKey {
			s.Keys["DB_PASSWORD"] = "<P>"
		}
		shapes = append(shapes, s)
	}
	return shapes
}
