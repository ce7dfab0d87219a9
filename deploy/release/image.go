package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// repository is where the chart looks for the image by default.
const repository = "ghcr.io/mintlog/mintlog"

// image is one archive with an image for each processor: the two binaries and nothing else, run by nobody.
func (m *maker) image() error {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, system := range images {
		image, err := m.imageOf(system)
		if err != nil {
			return err
		}
		_, architecture, _ := strings.Cut(system, "/")
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: architecture}},
		})
	}
	folder := filepath.Join(m.root, "build", "image")
	defer os.RemoveAll(folder)
	// An archive names its one image by an entry of the outer index: for docker and skopeo, and for containerd.
	named := mutate.AppendManifests(mutate.IndexMediaType(empty.Index, types.OCIImageIndex), mutate.IndexAddendum{
		Add: index, Descriptor: v1.Descriptor{Annotations: map[string]string{
			"org.opencontainers.image.ref.name": m.version, "io.containerd.image.name": repository + ":" + strings.TrimPrefix(m.version, "v"),
		}},
	})
	if _, err := layout.Write(folder, named); err != nil {
		return err
	}
	files, err := under(folder)
	if err != nil {
		return err
	}
	var archive bytes.Buffer
	if err := m.tar(&archive, files...); err != nil {
		return err
	}
	return m.write("mintlog-image.oci.tar", archive.Bytes())
}

func (m *maker) imageOf(system string) (v1.Image, error) {
	binary, err := m.build("mintlog", system)
	if err != nil {
		return nil, err
	}
	plugin, err := m.build("kubectl-credentials", system)
	if err != nil {
		return nil, err
	}
	var content bytes.Buffer
	if err := m.tar(&content, file{"mintlog", binary, 0o755}, file{"kubectl-credentials", plugin, 0o755}); err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content.Bytes())), nil },
		tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	image, err := mutate.AppendLayers(mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON), layer)
	if err != nil {
		return nil, err
	}
	_, architecture, _ := strings.Cut(system, "/")
	return mutate.ConfigFile(image, &v1.ConfigFile{
		OS: "linux", Architecture: architecture, Created: v1.Time{Time: m.at}, RootFS: rootFS(image),
		Config: v1.Config{User: "65532:65532", Entrypoint: []string{"/mintlog"}},
	})
}

func rootFS(image v1.Image) v1.RootFS {
	config, err := image.ConfigFile()
	if err != nil {
		panic(err) // it was made in memory
	}
	return config.RootFS
}
