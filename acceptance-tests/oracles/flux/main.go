// Command flux-oracle builds Flux Kustomizations and composes the values of HelmReleases with the code of Flux 2.9's controllers.
//
// Without arguments, it reads one JSON request per line from standard input and writes one JSON response per line to standard
// output:
//
//	{"id": "any", "source": "/checkout", "ignore": "spec.ignore of the source",
//	 "kustomization": "the Flux Kustomization, YAML in a string or a JSON object",
//	 "objects": "ConfigMaps and Secrets of the cluster, YAML in a string or a JSON list of objects",
//	 "strict": true}
//
// Only `source` and `kustomization` are required. A response is {"id": "any", "objects": [...]}, with the objects in the order of
// the build, or {"id": "any", "error": "..."}. The source is copied, not modified.
//
// A request with a HelmRelease returns its composed values:
//
//	{"id": "any", "release": "the HelmRelease", "objects": "as above"}
//
// The response is {"id": "any", "values": {...}, "integers": ["/path", ...]}, with the paths of all numbers that are integers,
// not floats.
//
// A request with a template of a ResourceSet returns the text that it gives:
//
//	{"id": "any", "template": "name: << inputs.name >>", "inputs": {"name": "blue"}}
//
// The response is {"id": "any", "text": "name: blue"}.
//
// `flux-oracle walk REPOSITORY [CLUSTER…]` builds whole clusters, starting with the FluxInstance in flux/clusters/CLUSTER. It
// prints the number of objects of each Kustomization, or with `-objects` the objects as JSON lines. It fails if a Kustomization
// does not build.
//
// `flux-oracle merged-lists` prints flux/plugins/fleet/src/render/kustomization/merged_lists.json.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

type request struct {
	ID            json.RawMessage `json:"id,omitempty"`
	Source        string          `json:"source"`
	Ignore        string          `json:"ignore"`
	Kustomization json.RawMessage `json:"kustomization"`
	Release       json.RawMessage `json:"release"`
	Objects       json.RawMessage `json:"objects"`
	Strict        *bool           `json:"strict"`
	Template      *string         `json:"template"`
	Inputs        json.RawMessage `json:"inputs"`
}

type response struct {
	ID       json.RawMessage `json:"id,omitempty"`
	Objects  *[]any          `json:"objects,omitempty"`
	Values   *map[string]any `json:"values,omitempty"`
	Integers []string        `json:"integers,omitempty"`
	Text     *string         `json:"text,omitempty"`
	Error    string          `json:"error,omitempty"`
}

func main() {
	log.SetLogger(logr.FromSlogHandler(slog.DiscardHandler))
	ctx := context.Background()
	var err error
	if len(os.Args) > 1 {
		err = command(ctx, os.Args[1], os.Args[2:])
	} else {
		err = serve(ctx, os.Stdin, os.Stdout)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "flux-oracle: %v\n", err)
		os.Exit(1)
	}
}

func command(ctx context.Context, name string, arguments []string) error {
	if name == "merged-lists" {
		return writeMergedLists(os.Stdout)
	}
	if name != "walk" {
		return fmt.Errorf("unknown command `%s`. Use `walk REPOSITORY [CLUSTER…]`, or send JSON requests to standard input.", name)
	}
	flags := flag.NewFlagSet("walk", flag.ContinueOnError)
	objects := flags.Bool("objects", false, "print the objects as JSON lines instead of their number")
	if err := flags.Parse(arguments); err != nil {
		return err
	}
	if flags.NArg() == 0 {
		return errors.New("`walk` requires the folder of a repository")
	}
	return walkRepository(ctx, flags.Arg(0), flags.Args()[1:], *objects, os.Stdout)
}

func serve(ctx context.Context, in io.Reader, out io.Writer) error {
	lines := bufio.NewReader(in)
	responses := json.NewEncoder(out)
	responses.SetEscapeHTML(false)
	for {
		line, err := lines.ReadBytes('\n')
		if len(line) > 1 {
			if err := responses.Encode(handle(ctx, line)); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func handle(ctx context.Context, line []byte) response {
	var request request
	if err := json.Unmarshal(line, &request); err != nil {
		return response{Error: fmt.Sprintf("invalid request: %v", err)}
	}
	if request.Release != nil {
		values, integers, err := composeValues(ctx, request)
		if err != nil {
			return response{ID: request.ID, Error: err.Error()}
		}
		return response{ID: request.ID, Values: &values, Integers: integers}
	}
	if request.Template != nil {
		text, err := renderTemplate(request)
		if err != nil {
			return response{ID: request.ID, Error: err.Error()}
		}
		return response{ID: request.ID, Text: &text}
	}
	objects, err := build(ctx, request)
	if err != nil {
		return response{ID: request.ID, Error: err.Error()}
	}
	return response{ID: request.ID, Objects: &objects}
}

func build(ctx context.Context, request request) ([]any, error) {
	kustomization, err := readObject(request.Kustomization)
	if err != nil {
		return nil, fmt.Errorf("`kustomization`: %w", err)
	}
	objects, err := readObjects(request.Objects)
	if err != nil {
		return nil, fmt.Errorf("`objects`: %w", err)
	}
	build := kustomizationBuild{
		source: request.Source, ignore: request.Ignore, kustomization: kustomization, objects: objects, strict: true,
	}
	if request.Strict != nil {
		build.strict = *request.Strict
	}
	rendered, err := build.run(ctx)
	if err != nil {
		return nil, err
	}
	plain := make([]any, len(rendered))
	for i, object := range rendered {
		plain[i] = object.Object
	}
	return plain, nil
}
