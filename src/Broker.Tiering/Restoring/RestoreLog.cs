using System.Globalization;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

/// <summary>
/// The restores into a prefix, under <c>backup/restores/</c>. The first broker creates a record, the others join it,
/// and each adds a mark when it has finished. Another mark follows the transfer of the prefix, and fixes the
/// point: until then, the old cluster may write newer ones.
/// </summary>
internal sealed class RestoreLog(IObjectStore store)
{
    private const string Prefix = "backup/restores/";
    private const string RecordName = "/record";
    private const string TransferredName = "/transferred";
    private const string TieredFolder = "/tiered/";

    /// <summary>
    /// A running owner may renew its claim between a restore's plan and its transfer. More renewals than these show
    /// that the restore was interrupted.
    /// </summary>
    private const int MaxRenewals = 3;

    public async Task<RestoreRecord?> LatestAsync(CancellationToken cancellation) =>
        await ListAsync(cancellation) is [.., var key] ? await ReadAsync(key, cancellation) : null;

    /// <summary>The restore that created a cluster; null if none did. Undone switches may have followed it.</summary>
    public async Task<RestoreRecord?> FindAsync(ClusterId cluster, CancellationToken cancellation)
    {
        foreach (string key in (await ListAsync(cancellation)).Reverse())
        {
            RestoreRecord record = await ReadAsync(key, cancellation);
            if (record.Cluster == cluster || !record.IsPromotion)
                return record.Cluster == cluster ? record : null;
        }

        return null;
    }

    /// <summary>Reads no object. 0 if there was no restore.</summary>
    public async Task<int> LatestGenerationAsync(CancellationToken cancellation) =>
        (await store.ListAllAsync(Prefix, cancellation)).OrThrow()
            .Select(each => int.TryParse(each.Key[Prefix.Length..].Split('/')[0], out int generation) ? generation : 0)
            .DefaultIfEmpty().Max();

    /// <summary>False if another broker has created a record of this generation first.</summary>
    public async Task<bool> TryCreateAsync(RestoreRecord record, CancellationToken cancellation)
    {
        StoreResult result = await store.CreateAsync(FolderOf(record) + RecordName, record.Encode(), cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            result.ThrowIfFailed();
        return result.IsOk;
    }

    /// <summary>Whether another cluster has taken the prefix back from this restore, or went on using it.</summary>
    public async Task<bool> IsAbandonedAsync(RestoreRecord record, CancellationToken cancellation)
    {
        // The mark is read first, so that the claim cannot be from before the transfer.
        bool wasTransferred = await WasTransferredAsync(record, cancellation);
        StoreClaim? claim = await StoreOwnership.ReadAfterLossAsync(store, record.FormerClaim, cancellation);
        if (claim is null || claim.Cluster == record.Cluster)
            return false;

        return wasTransferred || claim.Generation > record.FormerClaim + MaxRenewals;
    }

    public Task<bool> WasTransferredAsync(RestoreRecord record, CancellationToken cancellation) =>
        ExistsAsync(FolderOf(record) + TransferredName, cancellation);

    /// <summary>Returns the record of the first broker that called this.</summary>
    public async Task<RestoreRecord> MarkTransferredAsync(RestoreRecord record, CancellationToken cancellation)
    {
        string key = FolderOf(record) + TransferredName;
        StoreResult result = await store.CreateAsync(key, record.Encode(), cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            result.ThrowIfFailed();
        return await ReadAsync(key, cancellation);
    }

    /// <summary>Uses up the generation of a restore that does not get the prefix. Reads no object.</summary>
    public async Task AbandonAsync(RestoreRecord record, CancellationToken cancellation)
    {
        string key = FolderOf(record) + TransferredName;
        if (await ExistsAsync(key, cancellation))
            return;
        StoreResult result = await store.CreateAsync(key, record.Encode(), cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            result.ThrowIfFailed();
    }

    public Task<bool> HasFinishedAsync(RestoreRecord record, BrokerId broker, CancellationToken cancellation) =>
        ExistsAsync(MarkOf(record, broker), cancellation);

    /// <summary>Whether the broker belongs to the restore, and has not finished it.</summary>
    public async Task<bool> LacksAsync(RestoreRecord record, BrokerId broker, CancellationToken cancellation) =>
        record.Brokers.Contains(broker) && !await HasFinishedAsync(record, broker, cancellation);

    public async Task FinishAsync(RestoreRecord record, BrokerId broker, CancellationToken cancellation) =>
        (await store.PutAsync(MarkOf(record, broker), record.Encode(), cancellation)).ThrowIfFailed();

    /// <summary>Shares the keys of the tiered objects that a broker has found lost, so that all check them.</summary>
    public async Task ReportTieredAsync(
        RestoreRecord record, BrokerId broker, IEnumerable<string> keys, CancellationToken cancellation)
    {
        byte[] bytes = BinaryFields.Seal(writer => writer.WriteList(keys, writer.Write));
        (await store.PutAsync($"{FolderOf(record)}{TieredFolder}{broker}", bytes, cancellation)).ThrowIfFailed();
    }

    /// <summary>The keys of all calls of <see cref="ReportTieredAsync"/>.</summary>
    public async Task<HashSet<string>> ReadTieredAsync(RestoreRecord record, CancellationToken cancellation)
    {
        HashSet<string> keys = [];
        foreach (ObjectInfo each in (await store.ListAllAsync(FolderOf(record) + TieredFolder, cancellation)).OrThrow())
        {
            using BinaryReader? reader = await new BackupArchive(store).FindSealedAsync(each.Key, cancellation);
            keys.UnionWith(reader?.ReadList(reader.ReadString) ?? []);
        }

        return keys;
    }

    public static string FolderOf(RestoreRecord record) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{record.Generation:D6}");

    private static string MarkOf(RestoreRecord record, BrokerId broker) => $"{FolderOf(record)}/broker-{broker}";

    private static bool IsTransferMark(string key) => key.EndsWith(TransferredName, StringComparison.Ordinal);

    // The mark sorts after the record of its generation.
    private async Task<string[]> ListAsync(CancellationToken cancellation) =>
    [
        .. (await store.ListAllAsync(Prefix, cancellation)).OrThrow().Select(each => each.Key)
            .Where(each => each.EndsWith(RecordName, StringComparison.Ordinal) || IsTransferMark(each)),
    ];

    private async Task<RestoreRecord> ReadAsync(string key, CancellationToken cancellation)
    {
        var record = RestoreRecord.Decode((await store.GetAsync(key, cancellation)).OrThrow(), $"{store.Url}/{key}");
        return record with { IsTransferred = IsTransferMark(key) };
    }

    private async Task<bool> ExistsAsync(string key, CancellationToken cancellation)
    {
        StoreResult<ObjectInfo> found = await store.HeadAsync(key, cancellation);
        if (found.Status != StoreStatus.NotFound)
            found.Outcome.ThrowIfFailed();
        return found.IsOk;
    }
}
