using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Toystore.Node.Backup;

namespace Toystore.Cli.Backup;

/// <summary>
/// A bucket for backups, at Amazon S3 or a server that speaks its protocol. Uses single requests without conditions, and no checksum but
/// <c>Content-MD5</c>: all servers support that, and buckets with Object Lock require it.
/// </summary>
internal sealed class S3Place : IBackupPlace
{
    private readonly S3Address _address;
    private readonly Lazy<AmazonS3Client> _client;

    /// <summary>Creates the place. Credentials are not looked up before the first request.</summary>
    /// <param name="address">The address.</param>
    /// <param name="time">The clock for timeouts.</param>
    /// <param name="credentials">The credentials; null for those that the address chooses.</param>
    public S3Place(S3Address address, TimeProvider time, AWSCredentials? credentials = null)
    {
        _address = address;
        _client = new(() => CreateClient(address, time, credentials), LazyThreadSafetyMode.PublicationOnly);
    }

    /// <inheritdoc/>
    public Task PutAsync(string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        AskAsync(
            client =>
            {
                var array = MemoryMarshal.TryGetArray(bytes, out var segment) && segment.Array is not null ? segment : bytes.ToArray();
                var request = new PutObjectRequest
                {
                    BucketName = _address.Bucket,
                    Key = _address.Prefix + name,
                    InputStream = new MemoryStream(array.Array!, array.Offset, array.Count, writable: false),
                    UseChunkEncoding = false,
#pragma warning disable CA5351 // The protocol prescribes MD5, as a checksum.
                    MD5Digest = Convert.ToBase64String(MD5.HashData(bytes.Span)),
#pragma warning restore CA5351
                };
                return client.PutObjectAsync(request, cancellationToken);
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        AskAsync(
            async client =>
            {
                try
                {
                    using var response = await client.GetObjectAsync(_address.Bucket, _address.Prefix + name, cancellationToken);
                    using var bytes = new MemoryStream();
                    await response.ResponseStream.CopyToAsync(bytes, cancellationToken);
                    return bytes.ToArray();
                }
                catch (AmazonS3Exception missing) when (missing is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
                {
                    return null;
                }
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task<IReadOnlyList<BackupFile>> ListAsync(string folder, CancellationToken cancellationToken) =>
        AskAsync<IReadOnlyList<BackupFile>>(
            async client =>
            {
                var request = new ListObjectsV2Request { BucketName = _address.Bucket, Prefix = _address.Prefix + folder };
                var pages = client.Paginators.ListObjectsV2(request).Responses;
                return await pages
                    .SelectMany(static page => page.S3Objects ?? Enumerable.Empty<S3Object>())
                    .Select(file => new BackupFile(
                        file.Key[_address.Prefix.Length..],
                        file.Size ?? 0,
                        file.LastModified ?? DateTime.UnixEpoch
                    ))
                    .ToListAsync(cancellationToken);
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        AskAsync(client => client.DeleteObjectAsync(_address.Bucket, _address.Prefix + name, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public override string ToString() => _address.Text;

    private static AmazonS3Client CreateClient(S3Address address, TimeProvider time, AWSCredentials? credentials)
    {
        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            HttpClientFactory = new S3Transport(time),
        };
        if (address.Endpoint is not null)
        {
            config.ServiceURL = address.Endpoint;
            config.ForcePathStyle = true;
            config.AuthenticationRegion = address.Region ?? "us-east-1";
        }
        else if (address.Region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(address.Region);
        }

        if (credentials is not null)
        {
            return new AmazonS3Client(credentials, config);
        }

        var source = address.ChooseCredentials(Environment.GetEnvironmentVariable);
        if (source == S3Credentials.Profile)
        {
            // With a profile in its configuration, the SDK tries no other source.
            config.Profile = new Profile(Environment.GetEnvironmentVariable("AWS_PROFILE") is { Length: > 0 } name ? name : "default");
        }

        return source == S3Credentials.Environment
            ? new AmazonS3Client(new EnvironmentVariablesAWSCredentials(), config)
            : new AmazonS3Client(config);
    }

    // Looking for credentials blocks, so it begins on the thread pool. The SDK has repeated a request before it fails.
    private async Task<T> AskAsync<T>(Func<AmazonS3Client, Task<T>> call, CancellationToken cancellationToken)
    {
        await Task.Yield();
        try
        {
            return await call(_client.Value);
        }
        catch (Exception problem) when (problem is AmazonClientException or ProcessAWSCredentialException or InvalidOperationException)
        {
            var remedy = _address.AllowsInstanceCredentials
                ? "and ?region= or ?endpoint= in the address"
                : "or AWS_PROFILE. To use the role of this machine at this endpoint, add &credentials=instance to the address";
            throw new IOException(
                $"{problem.Message.ReplaceLineEndings("\n").Split('\n')[0].TrimEnd('.', ':')}. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, {remedy}",
                problem
            );
        }
        catch (Exception problem)
            when (problem is AmazonServiceException or HttpRequestException or TimeoutException or System.Xml.XmlException
                || (problem is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            throw new IOException(problem.Message, problem);
        }
    }
}
