// Package page holds the page in which people look after their credentials, and serves it. The page calls the Kubernetes
// API of its own origin and has no rights of its own.
package page

import (
	"embed"
	"io/fs"
	"net/http"
	"path"
	"strings"
)

//go:embed static
var embedded embed.FS

// types are what the files of the page are: the table of the machine may say something else of them.
var types = map[string]string{
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".svg":  "image/svg+xml",
}

// policy lets the page use its own files and its own origin. No script can turn text into markup.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// secure sets what every answer has.
func secure(h http.Header) {
	h.Set("Content-Security-Policy", policy)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
}

// file returns a file of the page and what it is; nil: there is none.
func file(url string) (content []byte, kind string) {
	name := strings.TrimPrefix(url, "/")
	if name == "" {
		name = "index.html"
	}
	content, err := fs.ReadFile(embedded, "static/"+name)
	if err != nil {
		return nil, ""
	}
	return content, types[path.Ext(name)]
}

// Files serves the page below a path, and nothing else: what it asks the API for is the dashboard's to forward, whose host
// this is.
func Files(below string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET "+below+"/", http.StripPrefix(below, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !serveFile(w, r) {
			http.NotFound(w, r)
		}
	})))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		secure(w.Header())
		mux.ServeHTTP(w, r)
	})
}

// serveFile reports whether it answered with a file of the page.
func serveFile(w http.ResponseWriter, r *http.Request) bool {
	content, kind := file(r.URL.Path)
	if content == nil {
		return false
	}
	w.Header().Set("Content-Type", kind)
	_, _ = w.Write(content) // a browser that went away needs none
	return true
}
