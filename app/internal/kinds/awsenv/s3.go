package awsenv

import "github.com/aws/aws-sdk-go-v2/service/s3"

// S3 returns a client for a region, which may be empty.
func (v Vars) S3(region string) (*s3.Client, error) {
	c, err := v.Config("S3", region)
	if err != nil {
		return nil, err
	}
	// Compatible stores often have no host name for each bucket.
	return s3.NewFromConfig(c, func(o *s3.Options) { o.UsePathStyle = c.BaseEndpoint != nil }), nil
}
