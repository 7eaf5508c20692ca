package clients

import (
	"context"
	"io"
	"os"
	"path"
	"strings"
	"testing"

	"golang.org/x/oauth2/google"
	"google.golang.org/api/compute/v1"
	"google.golang.org/api/dns/v1"
	"google.golang.org/api/googleapi"
	"google.golang.org/api/option"
	"google.golang.org/api/secretmanager/v1"
	"google.golang.org/api/storage/v1"
)

var project = os.Getenv("GOOGLE_PROJECT")

// The clients get their access token from the sandbox's token endpoint.
func options(base string) []option.ClientOption {
	user := []byte(os.Getenv("SANDBOX_GOOGLE_CREDENTIALS"))
	credentials := must(google.CredentialsFromJSONWithType(context.Background(), user, google.AuthorizedUser))
	return []option.ClientOption{
		option.WithEndpoint(strings.TrimSuffix(os.Getenv("GOOGLE_IAM_CUSTOM_ENDPOINT"), "v1/") + base),
		option.WithTokenSource(credentials.TokenSource),
	}
}

func TestGoogleCompute(t *testing.T) {
	client := must(compute.NewService(t.Context(), options("compute/v1/")...))
	var instances []*compute.Instance
	equal(t, client.Instances.AggregatedList(project).MaxResults(1).Pages(t.Context(), func(page *compute.InstanceAggregatedList) error {
		for _, scope := range page.Items {
			instances = append(instances, scope.Instances...)
		}
		return nil
	}), nil)
	equal(t, len(instances), 2)
	instance := instances[0]
	disk := must(client.Disks.Get(project, path.Base(instance.Zone), path.Base(instance.Disks[0].Source)).Do())
	equal(t, must(client.Images.Get(project, path.Base(disk.SourceImage)).Do()).DiskSizeGb, 11)
	rule := must(client.GlobalForwardingRules.List(project).Filter(`portRange = "6443-6443"`).Do()).Items[0]
	proxy := must(client.TargetTcpProxies.Get(project, path.Base(rule.Target)).Do())
	equal(t, must(client.BackendServices.Get(project, path.Base(proxy.Service)).Do()).Protocol, "TCP")

	wait := func(started *compute.Operation, err error) *compute.OperationError {
		for range 100 {
			if operation := must(client.GlobalOperations.Wait(project, must(started, err).Name).Do()); operation.Status == "DONE" {
				return operation.Error
			}
		}
		panic("the operation does not end")
	}
	network := &compute.Network{Name: "go", ForceSendFields: []string{"AutoCreateSubnetworks"}}
	equal(t, wait(client.Networks.Insert(project, network).Do()), nil)
	_, err := client.Networks.Insert(project, network).Do()
	equal(t, err.(*googleapi.Error).Errors[0].Reason, "alreadyExists")
	equal(t, wait(client.Networks.Delete(project, "go").Do()), nil)
	used := path.Base(instance.NetworkInterfaces[0].Network)
	equal(t, wait(client.Networks.Delete(project, used).Do()).Errors[0].Code, "RESOURCE_IN_USE_BY_ANOTHER_RESOURCE")
}

func TestGoogleStorage(t *testing.T) {
	client := must(storage.NewService(t.Context(), options("storage/v1/")...))
	bucket, content := must(client.Buckets.Insert(project, &storage.Bucket{Name: "from-go"}).Do()).Name, strings.Repeat("abc", 200_000)
	must(client.Objects.Insert(bucket, &storage.Object{Name: "a/b"}).Media(strings.NewReader(content), googleapi.ChunkSize(1)).Do())
	equal(t, string(must(io.ReadAll(must(client.Objects.Get(bucket, "a/b").Download()).Body))) == content, true)
	equal(t, client.Buckets.Delete(bucket).Do().(*googleapi.Error).Code, 409)
	equal(t, client.Objects.Delete(bucket, "a/b").Do(), nil)
	equal(t, client.Buckets.Delete(bucket).Do(), nil)
}

func TestGoogleSecrets(t *testing.T) {
	client := must(secretmanager.NewService(t.Context(), options("")...)).Projects.Secrets
	secret := &secretmanager.Secret{Replication: &secretmanager.Replication{Automatic: &secretmanager.Automatic{}}}
	name := must(client.Create("projects/"+project, secret).SecretId("go").Do()).Name
	must(client.AddVersion(name, &secretmanager.AddSecretVersionRequest{Payload: &secretmanager.SecretPayload{Data: "YQ=="}}).Do())
	equal(t, must(client.Versions.Access(name+"/versions/latest").Do()).Payload.Data, "YQ==")
	must(client.Delete(name).Do())
}

func TestGoogleDNS(t *testing.T) {
	client := must(dns.NewService(t.Context(), options("")...))
	zone := must(client.ManagedZones.List(project).DnsName("inferadb.com.").Do()).ManagedZones[1].Name
	records := []*dns.ResourceRecordSet{{Name: "go.inferadb.com.", Type: "A", Ttl: 60, Rrdatas: []string{"192.0.2.1"}}}
	must(client.Changes.Create(project, zone, &dns.Change{Additions: records}).Do())
	listed := must(client.ResourceRecordSets.List(project, zone).Name(records[0].Name).Do()).Rrsets
	must(client.Changes.Create(project, zone, &dns.Change{Deletions: listed}).Do())
}
