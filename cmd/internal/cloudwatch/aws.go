package cloudwatch

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/eks"
	ekstypes "github.com/aws/aws-sdk-go-v2/service/eks/types"
	"github.com/aws/smithy-go"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/internal/cloudwatchfault"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	auditStreams = "kube-apiserver-audit"
	callTimeout  = time.Minute
	// pagePause stays below the smallest quota of FilterLogEvents, which is five calls a second for an account and region.
	pagePause = 250 * time.Millisecond
)

// filterPattern selects each record that ingest.Streamed may want. It is a regular expression, because AWS documents
// that those match a part of a word, and because a JSON pattern would omit truncated events.
var filterPattern = "%" + strings.Join([]string{
	regexp.QuoteMeta(event.Group), regexp.QuoteMeta(event.KMSGroup), regexp.QuoteMeta(attribution.CozystackGroup),
	regexp.QuoteMeta(event.AccountSecretSuffix), "deletecollection",
}, "|") + "%"

// awsCloud asks AWS with the SDK's usual configuration and credentials.
type awsCloud struct {
	cluster, caFile string
	pages           prometheus.Counter

	credentials aws.CredentialsProvider
	clusters    *eks.Client
	logs        *cloudwatchlogs.Client
}

func (c *awsCloud) group() string { return "/aws/eks/" + c.cluster + "/cluster" }

// newRetryer backs off when AWS throttles. A call that still fails is repeated by the next poll.
func newRetryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts, o.MaxBackoff, o.RateLimiter = 5, 2*time.Second, ratelimit.None
	})
}

func (c *awsCloud) connect(ctx context.Context) error {
	if c.logs == nil {
		settings, err := config.LoadDefaultConfig(ctx, config.WithRetryer(newRetryer))
		if err != nil {
			return err
		}
		if settings.Region == "" {
			return errors.New("AWS_REGION is not set")
		}
		c.credentials, c.clusters, c.logs = settings.Credentials, eks.NewFromConfig(settings), cloudwatchlogs.NewFromConfig(settings)
	}
	_, err := c.credentials.Retrieve(ctx) // they are cached
	return err
}

func (c *awsCloud) checkCluster(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := c.connect(ctx); err != nil {
		return fmt.Errorf("%w: %w", cloudwatchfault.NoCredentials, err)
	}
	described, err := c.clusters.DescribeCluster(ctx, &eks.DescribeClusterInput{Name: &c.cluster})
	if err != nil {
		return withFault(err, cloudwatchfault.UnknownCluster)
	}
	ownCA, err := os.ReadFile(c.caFile)
	if err != nil {
		return err
	}
	switch cluster := described.Cluster; {
	case cluster == nil || !hasCA(cluster.CertificateAuthority, ownCA):
		return cloudwatchfault.WrongCluster
	case cluster.Logging == nil || !slices.ContainsFunc(cluster.Logging.ClusterLogging, enablesAudit):
		return cloudwatchfault.LogDisabled
	}
	return nil
}

func enablesAudit(setup ekstypes.LogSetup) bool {
	return aws.ToBool(setup.Enabled) && slices.Contains(setup.Types, ekstypes.LogTypeAudit)
}

// hasCA reports whether two bundles share a certificate. They differ while a CA is being replaced.
func hasCA(described *ekstypes.Certificate, ownBundle []byte) bool {
	if described == nil {
		return false
	}
	bundle, _ := base64.StdEncoding.DecodeString(aws.ToString(described.Data)) // an invalid one has no certificate
	for theirs, rest := pem.Decode(bundle); theirs != nil; theirs, rest = pem.Decode(rest) {
		for own, ownRest := pem.Decode(ownBundle); own != nil; own, ownRest = pem.Decode(ownRest) {
			if bytes.Equal(own.Bytes, theirs.Bytes) {
				return true
			}
		}
	}
	return false
}

func (c *awsCloud) describeGroup(ctx context.Context) (logGroup, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	// The groups are sorted by name, so the one that equals the prefix comes first.
	described, err := c.logs.DescribeLogGroups(ctx, &cloudwatchlogs.DescribeLogGroupsInput{LogGroupNamePrefix: new(c.group())})
	if err != nil {
		return logGroup{}, withFault(err, cloudwatchfault.NoLogGroup)
	}
	for _, g := range described.LogGroups {
		if aws.ToString(g.LogGroupName) == c.group() {
			return logGroup{created: fromMillis(g.CreationTime), retention: time.Duration(aws.ToInt32(g.RetentionInDays)) * 24 * time.Hour}, nil
		}
	}
	return logGroup{}, cloudwatchfault.NoLogGroup
}

// read goes on until a page has no token, because a page before that can be empty.
func (c *awsCloud) read(ctx context.Context, from, until time.Time, handle func([]record) error) error {
	query := cloudwatchlogs.FilterLogEventsInput{
		LogGroupName: new(c.group()), LogStreamNamePrefix: new(auditStreams), FilterPattern: &filterPattern, StartTime: new(from.UnixMilli()),
	}
	if !until.IsZero() {
		query.EndTime = new(until.UnixMilli())
	}
	for {
		page, next, err := c.readPage(ctx, query)
		if err != nil {
			return err
		}
		if err := handle(page); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pagePause):
		}
		if next == "" {
			return nil
		}
		query.NextToken = &next
	}
}

func (c *awsCloud) readPage(ctx context.Context, query cloudwatchlogs.FilterLogEventsInput) (page []record, next string, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	output, err := c.logs.FilterLogEvents(ctx, &query)
	if err != nil {
		return nil, "", withFault(err, cloudwatchfault.NoLogGroup)
	}
	c.pages.Inc()
	for _, e := range output.Events {
		page = append(page, record{
			id: aws.ToString(e.LogStreamName) + " " + aws.ToString(e.EventId), text: aws.ToString(e.Message),
			at: fromMillis(e.Timestamp), ingested: fromMillis(e.IngestionTime),
		})
	}
	return page, aws.ToString(output.NextToken), nil
}

func fromMillis(millis *int64) time.Time { return time.UnixMilli(aws.ToInt64(millis)).UTC() }

// withFault adds the fault that an error of AWS stands for.
func withFault(err error, notFound *cloudwatchfault.Fault) error {
	refusal, isRefused := errors.AsType[smithy.APIError](err)
	if !isRefused {
		return err
	}
	switch refusal.ErrorCode() {
	case "ResourceNotFoundException":
		return fmt.Errorf("%w: %w", notFound, err)
	case "AccessDeniedException", "AccessDenied":
		return fmt.Errorf("%w: %w", cloudwatchfault.Denied, err)
	case "UnrecognizedClientException", "ExpiredTokenException", "InvalidSignatureException":
		return fmt.Errorf("%w: %w", cloudwatchfault.NoCredentials, err)
	}
	return err
}
