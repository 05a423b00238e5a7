using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

/// <summary>
/// The losses of one restore. The first broker that accepts those of a partition records them in the bucket, so that
/// all replicas leave out the same objects. Thread-safe.
/// </summary>
internal sealed class AcceptedLosses(IObjectStore store, RestoreRecord record)
{
    private readonly string _prefix = $"{RestoreLog.FolderOf(record)}/lost/";
    private readonly ConcurrentDictionary<PartitionId, ImmutableArray<RestoreLoss>> _known = new();

    public IEnumerable<RestoreLoss> All => _known.OrderBy(each => each.Key).SelectMany(each => each.Value);

    public ImmutableArray<RestoreLoss> Of(PartitionId id) => _known.GetValueOrDefault(id, []);

    public async Task LoadAsync(CancellationToken cancellation)
    {
        foreach (ObjectInfo each in (await store.ListAllAsync(_prefix, cancellation)).OrThrow())
            await ReadAsync(each.Key, cancellation);
    }

    /// <param name="losses">Those of one partition.</param>
    public async Task AddAsync(ImmutableArray<RestoreLoss> losses, CancellationToken cancellation)
    {
        PartitionId id = losses[0].Partition;
        string key = $"{_prefix}{id.Topic.Value:N}-{id.Index}";
        StoreResult result = await store.CreateAsync(
            key, BinaryFields.Seal(writer => writer.WriteList(losses, loss => loss.Write(writer))), cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            result.ThrowIfFailed();
        await ReadAsync(key, cancellation);
    }

    private async Task ReadAsync(string key, CancellationToken cancellation)
    {
        using BinaryReader reader = BinaryFields.Unseal((await store.GetAsync(key, cancellation)).OrThrow(), key)
            ?? throw new BackupException($"{store.Url}/{key} is corrupt. Restore all brokers again, with --force.");
        ImmutableArray<RestoreLoss> losses = reader.ReadList(() => RestoreLoss.Read(reader));
        _known[losses[0].Partition] = losses;
    }
}
