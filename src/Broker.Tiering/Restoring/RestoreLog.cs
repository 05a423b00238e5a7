using System.Globalization;
using Broker.Model;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

/// <summary>
/// The restores into a prefix, under <c>backup/restores/</c>. The first broker creates a record, the others join it,
/// and each adds a mark when it has finished.
/// </summary>
internal sealed class RestoreLog(IObjectStore store)
{
    private const string Prefix = "backup/restores/";
    private const string RecordName = "/record";

    public async Task<RestoreRecord?> LatestAsync(CancellationToken cancellation)
    {
        string? key = (await store.ListAllAsync(Prefix, cancellation)).OrThrow().Select(each => each.Key)
            .LastOrDefault(each => each.EndsWith(RecordName, StringComparison.Ordinal));
        return key is null
            ? null
            : RestoreRecord.Decode((await store.GetAsync(key, cancellation)).OrThrow(), $"{store.Url}/{key}");
    }

    /// <summary>False if another broker has created a record of this generation first.</summary>
    public async Task<bool> TryCreateAsync(RestoreRecord record, CancellationToken cancellation)
    {
        StoreResult result = await store.CreateAsync(FolderOf(record) + RecordName, record.Encode(), cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            result.ThrowIfFailed();
        return result.IsOk;
    }

    public async Task<bool> HasFinishedAsync(RestoreRecord record, BrokerId broker, CancellationToken cancellation)
    {
        StoreResult<ObjectInfo> mark = await store.HeadAsync(MarkOf(record, broker), cancellation);
        if (mark.Status != StoreStatus.NotFound)
            mark.Outcome.ThrowIfFailed();
        return mark.IsOk;
    }

    public async Task FinishAsync(RestoreRecord record, BrokerId broker, CancellationToken cancellation) =>
        (await store.PutAsync(MarkOf(record, broker), record.Encode(), cancellation)).ThrowIfFailed();

    private static string FolderOf(RestoreRecord record) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{record.Generation:D6}");

    private static string MarkOf(RestoreRecord record, BrokerId broker) => $"{FolderOf(record)}/broker-{broker}";
}
