using Azure;
using Azure.Core;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Broker.Server.Configuration;

namespace Broker.Tiering.Stores.External;

/// <summary>Azure Blob Storage. Each object is a block blob that is written in one request.</summary>
internal sealed class AzureStore(StoreLocation location, RemoteStorageOptions options) : ExternalStore(location)
{
    private readonly string _prefix = location.Prefix;
    private readonly BlobContainerClient _container = Connect(location.Bucket, options);

    public override void Dispose()
    {
        // The SDK's clients share one connection pool.
    }

    protected override Task WriteAsync(
        string key, ReadOnlyMemory<byte> data, bool onlyIfAbsent, CancellationToken cancellation) =>
        BlobOf(key).UploadAsync(
            UploadBody.StreamOf(data),
            new BlobUploadOptions
            {
                Conditions = onlyIfAbsent ? new BlobRequestConditions { IfNoneMatch = ETag.All } : null,
                TransferOptions = new() { InitialTransferSize = ObjectKeys.MaxObjectBytes + 1L },
                TransferValidation = new() { ChecksumAlgorithm = Azure.Storage.StorageChecksumAlgorithm.MD5 },
            },
            cancellation);

    protected override async Task ReadAsync(
        string key, long offset, int? length, Func<long, Memory<byte>> allocate, CancellationToken cancellation)
    {
        try
        {
            using BlobDownloadStreamingResult response = (await BlobOf(key).DownloadStreamingAsync(
                new BlobDownloadOptions { Range = new HttpRange(offset, length) }, cancellation)).Value;
            await response.Content.ReadExactlyAsync(allocate(response.Details.ContentLength), cancellation);
        }
        catch (RequestFailedException failure) when (failure.Status == 416)
        {
            // The object ends before the range.
        }
    }

    protected override async Task<ObjectInfo> DescribeAsync(string key, CancellationToken cancellation)
    {
        BlobProperties properties = (await BlobOf(key).GetPropertiesAsync(null, cancellation)).Value;
        return new ObjectInfo(key, properties.ContentLength, properties.LastModified);
    }

    protected override async Task<ObjectPage> ListPageAsync(
        string prefix, string? pageToken, CancellationToken cancellation)
    {
        Page<BlobItem> page = await _container
            .GetBlobsAsync(BlobTraits.Metadata, BlobStates.None, _prefix + prefix, cancellation)
            .AsPages(pageToken, ObjectPage.MaxObjects).FirstAsync(cancellation);

        // An account with a hierarchical namespace lists its directories as blobs.
        IEnumerable<BlobItem> blobs = page.Values.Where(each => each.Metadata?.ContainsKey("hdi_isfolder") != true);
        return new ObjectPage(
            [.. blobs.Select(each => new ObjectInfo(
                each.Name[_prefix.Length..],
                each.Properties.ContentLength ?? 0,
                each.Properties.LastModified.GetValueOrDefault()))],
            string.IsNullOrEmpty(page.ContinuationToken) ? null : page.ContinuationToken);
    }

    protected override Task RemoveAsync(string key, CancellationToken cancellation) =>
        BlobOf(key).DeleteAsync(DeleteSnapshotsOption.IncludeSnapshots, null, cancellation);

    // After its first line, the message of a response can quote the request's signature.
    protected override StoreResult? Explain(StoreOperation operation, Exception failure) => failure switch
    {
        RequestFailedException { Status: >= 300 } response =>
            FromHttp(operation, response.Status, response.ErrorCode, response.Message.Split('\n')[0]),
        AuthenticationFailedException => new StoreResult(StoreStatus.Denied, failure.Message),
        _ => null,
    };

    private static BlobContainerClient Connect(string container, RemoteStorageOptions options)
    {
        var client = new BlobClientOptions
        {
            EncryptionScope = options.EncryptionScope,
            Retry = { MaxRetries = 0, NetworkTimeout = Timeout.InfiniteTimeSpan },
            Diagnostics = { IsLoggingEnabled = false, IsDistributedTracingEnabled = false },
        };
        try
        {
            return options.ConnectionString is { } connection
                ? new BlobContainerClient(connection, container, client)
                : new BlobContainerClient(new Uri($"{options.Endpoint}/{container}"), IdentityOfHost(), client);
        }
        catch (Exception failure) when (failure is FormatException or ArgumentException)
        {
            throw new ConfigurationException(
            [
                "remote.storage.azure.connection.string: missing or invalid; expected: AccountName and AccountKey, or "
                + "BlobEndpoint and SharedAccessSignature. A managed identity needs remote.storage.endpoint instead."
                + (options.EncryptionScope is null ? "" : " An encryption scope needs HTTPS."),
            ]);
        }
    }

    // Not DefaultAzureCredential, which also tries developer tools and would make the executable much larger.
    private static TokenCredential IdentityOfHost()
    {
        if (Environment.GetEnvironmentVariable("AZURE_FEDERATED_TOKEN_FILE") is { Length: > 0 })
            return new WorkloadIdentityCredential();

        return new ManagedIdentityCredential(Environment.GetEnvironmentVariable("AZURE_CLIENT_ID") is { Length: > 0 } id
            ? ManagedIdentityId.FromUserAssignedClientId(id)
            : ManagedIdentityId.SystemAssigned);
    }

    private BlockBlobClient BlobOf(string key) => _container.GetBlockBlobClient(_prefix + key);
}
