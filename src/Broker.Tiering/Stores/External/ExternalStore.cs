using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Tiering.Stores.External;

/// <summary>
/// The common part of the real stores: validates arguments, moves the work off the caller's thread, which may serve
/// sockets, and turns exceptions into results.
/// </summary>
internal abstract class ExternalStore(StoreLocation location) : IObjectStore
{
    private const int MaxMessageLength = 400;

    public string Url => location.Url;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        StoreAsync(key, data, onlyIfAbsent: false, cancellation);

    public async Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        StoreResult result = await StoreAsync(key, data, onlyIfAbsent: true, cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            return result;

        StoreResult<byte[]> stored = await GetRangeAsync(key, 0, data.Length + 1, cancellation);
        return stored.Status switch
        {
            StoreStatus.Ok when data.Span.SequenceEqual(stored.Value) => StoreResult.Ok with { MayStillRead = true },
            StoreStatus.Ok or StoreStatus.NotFound => result,
            _ => stored.Outcome,
        };
    }

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        return CallAsync(StoreOperation.Get, key, () => ReadArrayAsync(key, 0, null, cancellation), cancellation);
    }

    public Task<StoreResult<byte[]>> GetRangeAsync(string key, long offset, int length, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key, offset, length);
        return CallAsync(
            StoreOperation.Get, key, () => ReadArrayAsync(key, offset, length, cancellation), cancellation);
    }

    public Task<StoreResult<SharedBuffer>> GetPooledAsync(
        string key, long offset, int length, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key, offset, length);
        return CallAsync(StoreOperation.Get, key, ReadPooledAsync, cancellation);

        async Task<SharedBuffer> ReadPooledAsync()
        {
            SharedBuffer? buffer = null;
            await ReadAsync(
                key, offset, length, size => (buffer = SharedBuffer.Rent(Checked(size, length))).Memory, cancellation);
            return buffer ?? SharedBuffer.Rent(0);
        }
    }

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        return CallAsync(StoreOperation.Head, key, () => DescribeAsync(key, cancellation), cancellation);
    }

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation)
    {
        ObjectKeys.ValidatePrefix(prefix);
        return CallAsync(StoreOperation.List, prefix, ListValidAsync, cancellation);

        async Task<ObjectPage> ListValidAsync()
        {
            ObjectPage page = await ListPageAsync(prefix, pageToken, cancellation);
            return page with { Objects = [.. page.Objects.Where(each => ObjectKeys.IsValid(each.Key))] };
        }
    }

    public async Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        StoreResult result = await ChangeAsync(
            StoreOperation.Delete, key, () => RemoveAsync(key, cancellation), cancellation);
        return result.Status == StoreStatus.NotFound ? StoreResult.Ok : result;
    }

    public abstract void Dispose();

    protected abstract Task WriteAsync(
        string key, ReadOnlyMemory<byte> data, bool onlyIfAbsent, CancellationToken cancellation);

    /// <param name="length">Null for the whole object.</param>
    /// <param name="allocate">Returns the memory for a response of a size. An empty one needs no call.</param>
    protected abstract Task ReadAsync(
        string key, long offset, int? length, Func<long, Memory<byte>> allocate, CancellationToken cancellation);

    protected abstract Task<ObjectInfo> DescribeAsync(string key, CancellationToken cancellation);

    protected abstract Task<ObjectPage> ListPageAsync(string prefix, string? pageToken, CancellationToken cancellation);

    protected abstract Task RemoveAsync(string key, CancellationToken cancellation);

    /// <summary>Classifies a failure that is particular to this store, without revealing a secret.</summary>
    protected abstract StoreResult? Explain(StoreOperation operation, Exception failure);

    /// <summary>Makes an exception whose message is the cause of a failed call.</summary>
    protected static StoreException Failure(StoreStatus status, string cause) => new(new StoreResult(status, cause));

    /// <param name="message">The store's own explanation, without secrets.</param>
    protected static StoreResult FromHttp(StoreOperation operation, int status, string? code, string? message) => new(
        (status, code) switch
        {
            (_, "NoSuchBucket" or "ContainerNotFound") or (301 or 401 or 403, _) => StoreStatus.Denied,
            (404, "NoSuchKey" or "BlobNotFound") => StoreStatus.NotFound,

            // A response to HEAD has no body. Any other bare 404 is from a gateway, not from the store.
            (404, _) => operation == StoreOperation.Head ? StoreStatus.NotFound : StoreStatus.Unavailable,
            (429 or 503, _) => StoreStatus.Throttled,
            (412, null or "PreconditionFailed" or "ConditionNotMet") or (_, "BlobAlreadyExists") =>
                StoreStatus.AlreadyExists,
            (_, "RequestTimeout" or "ExpiredToken" or "BadDigest" or "Md5Mismatch" or "ConditionalRequestConflict")
                or (408 or (>= 500 and not 501), _) => StoreStatus.Unavailable,
            _ => StoreStatus.Invalid,
        },
        $"HTTP {status} {code}".TrimEnd()
            + (string.IsNullOrWhiteSpace(message) ? "" : $": {message[..Math.Min(message.Length, MaxMessageLength)]}"));

    private static int Checked(long size, int? requested) => size <= (requested ?? ObjectKeys.MaxObjectBytes)
        ? (int)size
        : throw Failure(StoreStatus.Invalid, $"the response has {size} bytes, which is more than expected");

    private async Task<byte[]> ReadArrayAsync(string key, long offset, int? length, CancellationToken cancellation)
    {
        byte[] bytes = [];
        await ReadAsync(
            key, offset, length, size => bytes = GC.AllocateUninitializedArray<byte>(Checked(size, length)),
            cancellation);
        return bytes;
    }

    private async Task<StoreResult> StoreAsync(
        string key, ReadOnlyMemory<byte> data, bool onlyIfAbsent, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        return data.Length > ObjectKeys.MaxObjectBytes
            ? StoreResult.Failed(StoreStatus.Invalid, "put", Url, key, $"{data.Length} bytes exceed the size limit")
            : await ChangeAsync(
                StoreOperation.Put, key, () => WriteAsync(key, data, onlyIfAbsent, cancellation), cancellation);
    }

    private async Task<StoreResult> ChangeAsync(
        StoreOperation operation, string key, Func<Task> change, CancellationToken cancellation)
    {
        return (await CallAsync(operation, key, RunAsync, cancellation)).Outcome;

        async Task<bool> RunAsync()
        {
            await change();
            return true;
        }
    }

    private async Task<StoreResult<T>> CallAsync<T>(
        StoreOperation operation, string key, Func<Task<T>> call, CancellationToken cancellation)
    {
        try
        {
            return StoreResult.Of(await Task.Run(call, cancellation));
        }
        catch (Exception failure)
        {
            cancellation.ThrowIfCancellationRequested();
            StoreResult cause = failure is StoreException known
                ? new StoreResult(known.Status, known.Message)
                : Explain(operation, failure)
                    ?? new StoreResult(StoreStatus.Unavailable, failure.GetBaseException().Message);
            string firstLine = cause.Error!.Trim().Split('\n')[0].TrimEnd('.', '\r', ' ');
            return StoreResult.Failed(cause.Status, operation.Name(), Url, key, firstLine).As<T>();
        }
    }
}
