package live

import (
	"io/fs"
	"maps"
	"os/exec"
	"path/filepath"
	"strings"
)

func suppliedFile(name string) string {
	return must(filepath.EvalSymlinks(filepath.Join(*supplied, name)))
}

// preferredVersion returns a version of versions.yaml.
func preferredVersion(name string) string {
	return parse(read(*repository, "versions.yaml"))[0].text(name, "preferred")
}

// databaseImages returns the images of the suite `traffic`, and real ones for the database. These have the paths, variables and
// users of their makers' Dockerfiles. `app` is the program of the image `notes`.
func (c *cluster) databaseImages(app string) map[string]image {
	version, library := preferredVersion("foundationdb"), suppliedFile("libfdb_c.so")
	minor, _, _ := strings.CutLast(version, ".")
	foundationDB := map[string]string{
		"/usr/lib/libfdb_c.so":                                library,
		"/usr/lib/fdb/multiversion/libfdb_c_" + minor + ".so": library,
		"/etc/services":                                       "/etc/services", // it looks up the port of HTTPS
		"/var/fdb/version":                                    write(c.path("version"), []byte(version+"\n")),
		"/etc/pki/tls/certs/ca-bundle.crt":                    write(c.path("public.crt"), authority.pem),
	}
	// The agent runs in this image. The published one has the C runtime that it needs.
	maps.Copy(foundationDB, librariesOf(*agentProgram))
	for _, name := range []string{"fdb-kubernetes-monitor", "fdbserver", "fdbcli"} {
		foundationDB["/usr/bin/"+name] = suppliedFile(name)
	}
	for _, name := range []string{"fdbbackup", "fdbrestore", "fdbdr", "backup_agent", "dr_agent"} {
		foundationDB["/usr/bin/"+name] = suppliedFile("fdbbackup")
	}

	// The app gets the client library from the cluster. Unlike the published one, a local build needs other libraries.
	notes := librariesOf(library)
	notes["/app.py"] = app
	maps.Copy(notes, python())
	maps.Copy(notes, filesBelow(suppliedFile("fdb"), "/fdb"))

	images := trafficImages()
	maps.Copy(images, map[string]image{
		"external-secrets":       {entrypoint: []string{"/bin/external-secrets"}, programs: map[string]string{"/bin/external-secrets": suppliedFile("external-secrets")}},
		"fdb-agent":              {programs: map[string]string{"/fdb-agent": *agentProgram}},
		"fdb-kubernetes-monitor": {entrypoint: []string{"/usr/bin/fdb-kubernetes-monitor"}, programs: foundationDB, user: "4059"},
		"fdb-kubernetes-operator": {
			entrypoint: []string{"/manager"}, user: "4059",
			programs: map[string]string{"/manager": suppliedFile("fdb-operator"), "/usr/lib/libfdb_c.so": library},
			variables: []string{
				"FDB_NETWORK_OPTION_TRACE_LOG_GROUP=fdb-kubernetes-operator", "FDB_NETWORK_OPTION_TRACE_ENABLE=/var/log/fdb",
				"FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY=/usr/bin/fdb", "FDB_NETWORK_OPTION_DISABLE_LOCAL_CLIENT=", "FDB_BINARY_DIR=/usr/bin/fdb",
			},
		},
		"notes": {entrypoint: []string{"python3", "/app.py"}, programs: notes, user: "65532"},
	})
	return images
}

// python returns the files of this machine's Python.
func python() map[string]string {
	standard := strings.TrimSpace(string(must(exec.Command("/usr/bin/python3", "-c", "import sysconfig; print(sysconfig.get_path('stdlib'))").Output())))
	files := filesBelow(standard, standard)
	files["/usr/bin/python3"] = "/usr/bin/python3"
	return files
}

// filesBelow returns the regular files of a folder, by their path below another.
func filesBelow(folder, target string) map[string]string {
	files := map[string]string{}
	check(filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files[target+strings.TrimPrefix(path, folder)] = path
		}
		return err
	}))
	return files
}
