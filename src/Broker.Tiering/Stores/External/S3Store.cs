using System.Net;
using Amazon;
using Amazon.Runtime;
using Amazon.RuntimeDependencies;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.SecurityToken;
using Broker.Server.Configuration;

namespace Broker.Tiering.Stores.External;

/// <summary>Amazon S3 and compatible servers.</summary>
internal sealed class S3Store : ExternalStore
{
    private const string DefaultRegion = "us-east-1";

    private readonly string _bucket;
    private readonly string _prefix;
    private readonly bool _usesTls;
    private readonly RemoteStorageOptions _options;

    // Created by the first request, because the SDK may block while it looks for a region. A failure is not cached.
    private readonly Lazy<AmazonS3Client> _client;

    // The SDK otherwise loads this client by reflection to assume a role, which fails in the native executable.
    static S3Store() => GlobalRuntimeDependencyRegistry.Instance.RegisterSecurityTokenServiceClient(CreateTokenClient);

    /// <param name="transport">Null for the SDK's own.</param>
    public S3Store(StoreLocation location, RemoteStorageOptions options, HttpClientFactory? transport = null)
        : base(location)
    {
        (_bucket, _prefix, _options) = (location.Bucket, location.Prefix, options);
        _usesTls = options.Endpoint?.StartsWith("https:", StringComparison.OrdinalIgnoreCase) ?? true;
        _client = new(() => Connect(options, transport), LazyThreadSafetyMode.PublicationOnly);
    }

    public override void Dispose()
    {
        if (_client.IsValueCreated)
            _client.Value.Dispose();
    }

    protected override Task WriteAsync(
        string key, ReadOnlyMemory<byte> data, bool onlyIfAbsent, CancellationToken cancellation) =>
        _client.Value.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = _bucket,
                Key = _prefix + key,
                InputStream = UploadBody.StreamOf(data),
                ContentType = "application/octet-stream",
                MD5Digest = Convert.ToBase64String(UploadBody.DigestOf(data)),
                IfNoneMatch = onlyIfAbsent ? "*" : null,
                ServerSideEncryptionMethod =
                    _options.Encryption is { } method ? ServerSideEncryptionMethod.FindValue(method) : null,
                ServerSideEncryptionKeyManagementServiceKeyId = _options.KmsKey,
                UseChunkEncoding = false,
                DisableDefaultChecksumValidation = true,
                DisablePayloadSigning = _usesTls,
            },
            cancellation);

    protected override async Task ReadAsync(
        string key, long offset, int? length, Func<long, Memory<byte>> allocate, CancellationToken cancellation)
    {
        var request = new GetObjectRequest { BucketName = _bucket, Key = _prefix + key };
        if (length is { } count)
            request.ByteRange = new ByteRange(offset, offset + count - 1);
        try
        {
            using GetObjectResponse response = await _client.Value.GetObjectAsync(request, cancellation);
            await response.ResponseStream.ReadExactlyAsync(allocate(response.ContentLength), cancellation);
        }
        catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            // The object ends before the range.
        }
    }

    protected override async Task<ObjectInfo> DescribeAsync(string key, CancellationToken cancellation)
    {
        GetObjectMetadataResponse response =
            await _client.Value.GetObjectMetadataAsync(_bucket, _prefix + key, cancellation);
        return new ObjectInfo(key, response.ContentLength, TimeOf(response.LastModified));
    }

    protected override async Task<ObjectPage> ListPageAsync(
        string prefix, string? pageToken, CancellationToken cancellation)
    {
        ListObjectsV2Response response = await _client.Value.ListObjectsV2Async(
            new ListObjectsV2Request
            {
                BucketName = _bucket,
                Prefix = _prefix + prefix,
                ContinuationToken = pageToken,
                MaxKeys = ObjectPage.MaxObjects,
            },
            cancellation);
        return new ObjectPage(
            [.. (response.S3Objects ?? []).Select(
                each => new ObjectInfo(each.Key[_prefix.Length..], each.Size ?? 0, TimeOf(each.LastModified)))],
            response.IsTruncated == true ? response.NextContinuationToken : null);
    }

    protected override Task RemoveAsync(string key, CancellationToken cancellation) =>
        _client.Value.DeleteObjectAsync(_bucket, _prefix + key, cancellation);

    protected override StoreResult? Explain(StoreOperation operation, Exception failure) => failure switch
    {
        AmazonS3Exception { StatusCode: >= HttpStatusCode.MultipleChoices } response =>
            FromHttp(operation, (int)response.StatusCode, response.ErrorCode, MessageOf(response)),
        AmazonServiceException { StatusCode: >= HttpStatusCode.MultipleChoices } unparsed =>
            new StoreResult(StoreStatus.Unavailable, $"HTTP {(int)unparsed.StatusCode}: {unparsed.Message}"),
        AmazonClientException => new StoreResult(StoreStatus.Denied, failure.Message),
        _ => null,
    };

    // The SDK makes up a message for a response without one. A server may quote the credentials that it refuses.
    private string? MessageOf(AmazonS3Exception response) =>
        response.Message.StartsWith("Error making request", StringComparison.Ordinal) ? null
        : _options.SecretKey is { } secret ? response.Message.Replace(secret, "[hidden]", StringComparison.Ordinal)
        : response.Message;

    private static DateTimeOffset TimeOf(DateTime? time) => new(time.GetValueOrDefault().ToUniversalTime());

    private static AmazonS3Client Connect(RemoteStorageOptions options, HttpClientFactory? transport)
    {
        var config = new AmazonS3Config
        {
            HttpClientFactory = transport,
            MaxErrorRetry = 0,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (options.Endpoint is { } endpoint)
        {
            config.ServiceURL = endpoint;
            config.AuthenticationRegion = options.Region ?? DefaultRegion;
            config.ForcePathStyle = options.UsesPathStyle;
        }
        else if (options.Region is { } region)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return options.AccessKey is { } accessKey
            ? new AmazonS3Client(new BasicAWSCredentials(accessKey, options.SecretKey), config)
            : new AmazonS3Client(config);
    }

    // A web identity needs no other credentials.
    private static object CreateTokenClient(CreateInstanceContext context)
    {
        SecurityTokenServiceClientContext wanted = context.SecurityTokenServiceClientContextData;
        var config = new AmazonSecurityTokenServiceConfig { RegionEndpoint = wanted.Region ?? RegionEndpoint.USEast1 };
        return new AmazonSecurityTokenServiceClient(new AnonymousAWSCredentials(), config);
    }
}
