package kyverno

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	ct "github.com/google/certificate-transparency-go"
	cttls "github.com/google/certificate-transparency-go/tls"
	ctx509 "github.com/google/certificate-transparency-go/x509"
	"github.com/sigstore/cosign/v3/pkg/types"
	protobundle "github.com/sigstore/protobuf-specs/gen/pb-go/bundle/v1"
	protocommon "github.com/sigstore/protobuf-specs/gen/pb-go/common/v1"
	protorekor "github.com/sigstore/protobuf-specs/gen/pb-go/rekor/v1"
	rekorutil "github.com/sigstore/rekor/pkg/util"
	"github.com/sigstore/sigstore-go/pkg/fulcio/certificate"
	"github.com/sigstore/sigstore-go/pkg/root"
	"github.com/sigstore/sigstore-go/pkg/sign"
	"github.com/sigstore/sigstore/pkg/signature"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protojson"
)

// sigstore does the work of Fulcio, its certificate transparency log, and Rekor. Kyverno checks the proofs of all three.
type sigstore struct {
	authority                  *x509.Certificate
	fulcioKey, ctKey, rekorKey *ecdsa.PrivateKey
}

// signer says who signs what.
type signer struct {
	issuer, subject string // of the OIDC token
	repository      string // the annotation that the workflow adds
	digest          string
}

func newSigstore() *sigstore {
	s := &sigstore{fulcioKey: newKey(), ctKey: newKey(), rekorKey: newKey()}
	template := shortLived()
	template.Subject = pkix.Name{CommonName: "fulcio"}
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	s.authority = selfSigned(template, s.fulcioKey)
	return s
}

func (s *sigstore) trustedRoot(t *testing.T) []byte {
	logs := func(address string, key *ecdsa.PrivateKey) map[string]*root.TransparencyLog {
		id := keyID(key)
		return map[string]*root.TransparencyLog{hex.EncodeToString(id[:]): {
			BaseURL: address, ID: id[:], PublicKey: key.Public(), ValidityPeriodStart: s.authority.NotBefore,
			HashFunc: crypto.SHA256, SignatureHashFunc: crypto.SHA256,
		}}
	}
	fulcio := &root.FulcioCertificateAuthority{Root: s.authority, ValidityPeriodStart: s.authority.NotBefore}
	trusted := must(root.NewTrustedRoot(root.TrustedRootMediaType01, []root.CertificateAuthority{fulcio},
		logs("https://ctfe.sigstore.dev", s.ctKey), nil, logs("https://rekor.sigstore.dev", s.rekorKey)))
	content, err := trusted.MarshalJSON()
	require.NoError(t, err)
	return content
}

// sign returns the bundle that `cosign sign --annotations repository=…` creates, with the library that cosign uses.
func (s *sigstore) sign(t *testing.T, who signer) []byte {
	statement := must(json.Marshal(map[string]any{
		"_type":         "https://in-toto.io/Statement/v1",
		"predicateType": types.CosignSignPredicateType,
		"predicate":     map[string]any{},
		"subject": []any{map[string]any{
			"digest":      map[string]any{"sha256": strings.TrimPrefix(who.digest, "sha256:")},
			"annotations": map[string]any{"repository": who.repository},
		}},
	}))
	bundle, err := sign.Bundle(&sign.DSSEData{Data: statement, PayloadType: types.IntotoPayloadType}, must(sign.NewEphemeralKeypair(nil)),
		sign.BundleOptions{CertificateProvider: fulcio{s, who}, TransparencyLogs: []sign.Transparency{s}})
	require.NoError(t, err)
	return must(protojson.Marshal(bundle))
}

type fulcio struct {
	*sigstore
	who signer
}

// GetCertificate issues a certificate for the signer, with the signed timestamp of the certificate transparency log.
func (f fulcio) GetCertificate(_ context.Context, keys sign.Keypair, _ *sign.CertificateProviderOptions) ([]byte, error) {
	template := shortLived()
	template.URIs = []*url.URL{must(url.Parse(f.who.subject))}
	template.KeyUsage, template.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}
	template.ExtraExtensions = []pkix.Extension{{Id: certificate.OIDIssuerV2, Value: must(asn1.MarshalWithParams(f.who.issuer, "utf8"))}}
	draft := must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, template, f.authority, keys.GetPublicKey(), f.fulcioKey))))
	template.SerialNumber = draft.SerialNumber

	timestamp := ct.SignedCertificateTimestamp{LogID: ct.LogID{KeyID: keyID(f.ctKey)}, Timestamp: uint64(time.Now().UnixMilli())}
	entry := ct.LogEntry{Leaf: ct.MerkleTreeLeaf{TimestampedEntry: &ct.TimestampedEntry{
		EntryType:    ct.PrecertLogEntryType,
		PrecertEntry: &ct.PreCert{IssuerKeyHash: keyID(f.fulcioKey), TBSCertificate: draft.RawTBSCertificate},
	}}}
	timestamp.Signature = ct.DigitallySigned(must(cttls.CreateSignature(*f.ctKey, cttls.SHA256, must(ct.SerializeSCTSignatureInput(timestamp, entry)))))
	list := must(cttls.Marshal(ctx509.SignedCertificateTimestampList{SCTList: []ctx509.SerializedSCT{{Val: must(cttls.Marshal(timestamp))}}}))
	template.ExtraExtensions = append(template.ExtraExtensions,
		pkix.Extension{Id: asn1.ObjectIdentifier(ctx509.OIDExtensionCTSCT), Value: must(asn1.Marshal(list))})
	return x509.CreateCertificate(rand.Reader, template, f.authority, keys.GetPublicKey(), f.fulcioKey)
}

// GetTransparencyLogEntry adds Rekor's answer to the bundle, for a log with this one entry.
func (s *sigstore) GetTransparencyLogEntry(ctx context.Context, certificatePEM []byte, bundle *protobundle.Bundle) error {
	envelope := bundle.GetDsseEnvelope()
	hash := func(content []byte) map[string]any {
		sum := sha256.Sum256(content)
		return map[string]any{"algorithm": "sha256", "value": hex.EncodeToString(sum[:])}
	}
	body := must(json.Marshal(map[string]any{"apiVersion": "0.0.1", "kind": "dsse", "spec": map[string]any{
		"envelopeHash": hash(must(protojson.Marshal(envelope))),
		"payloadHash":  hash(envelope.Payload),
		"signatures":   []any{map[string]any{"signature": envelope.Signatures[0].Sig, "verifier": certificatePEM}},
	}}))
	id, now := keyID(s.rekorKey), time.Now().Unix()
	promise := sha256.Sum256(must(json.Marshal(map[string]any{
		"body": base64.StdEncoding.EncodeToString(body), "integratedTime": now, "logID": hex.EncodeToString(id[:]), "logIndex": 0,
	})))
	rootHash := sha256.Sum256(append([]byte{0}, body...))
	checkpoint := must(rekorutil.CreateAndSignCheckpoint(ctx, "rekor.sigstore.dev", 1, 1, rootHash[:],
		must(signature.LoadECDSASigner(s.rekorKey, crypto.SHA256))))
	bundle.VerificationMaterial.TlogEntries = []*protorekor.TransparencyLogEntry{{
		LogId:             &protocommon.LogId{KeyId: id[:]},
		KindVersion:       &protorekor.KindVersion{Kind: "dsse", Version: "0.0.1"},
		IntegratedTime:    now,
		CanonicalizedBody: body,
		InclusionPromise:  &protorekor.InclusionPromise{SignedEntryTimestamp: must(ecdsa.SignASN1(rand.Reader, s.rekorKey, promise[:]))},
		InclusionProof:    &protorekor.InclusionProof{TreeSize: 1, RootHash: rootHash[:], Checkpoint: &protorekor.Checkpoint{Envelope: string(checkpoint)}},
	}}
	return nil
}

func newKey() *ecdsa.PrivateKey {
	return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
}

func keyID(key *ecdsa.PrivateKey) [sha256.Size]byte {
	return sha256.Sum256(must(x509.MarshalPKIXPublicKey(key.Public())))
}

func shortLived() *x509.Certificate {
	return &x509.Certificate{NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour)}
}

func selfSigned(template *x509.Certificate, key *ecdsa.PrivateKey) *x509.Certificate {
	return must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))))
}

// must is for errors that only a bug in the test can cause.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
