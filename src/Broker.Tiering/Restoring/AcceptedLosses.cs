using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

// A replica with a gap has the same terms and indexes as an intact one, so Raft would never notice the difference.
// The brokers therefore agree before any of them can start:
//   - The first broker that accepts a partition's losses proposes them under lost/.
//   - A broker that has written all its replicas creates the next object under outcomes/, which lists those with gaps.
//     That fails unless it has read all earlier outcomes.
//   - The first outcome of a broker with a replica is final for the partition. Without gaps, it voids the proposal.

/// <summary>
/// The losses of one restore, which all replicas of a partition share. <see cref="LoadAsync"/> and
/// <see cref="TryCommitAsync"/> run alone; the other members are thread-safe.
/// </summary>
internal sealed class AcceptedLosses(IObjectStore store, RestorePlan plan, BrokerId self)
{
    private readonly string _folder = RestoreLog.FolderOf(plan.Record);
    private readonly ConcurrentDictionary<PartitionId, ImmutableArray<RestoreLoss>> _proposed = new();
    private readonly List<Outcome> _outcomes = [];

    public IEnumerable<RestoreLoss> All => _proposed.Keys.Order().SelectMany(id => Of(id));

    private bool IsCommitted => _outcomes.Exists(each => each.Broker == self);

    private string NextOutcome => string.Create(CultureInfo.InvariantCulture, $"{_folder}/outcomes/{_outcomes.Count}");

    public ImmutableArray<RestoreLoss> Of(PartitionId id) =>
        IntactOn(id) is null ? _proposed.GetValueOrDefault(id, []) : [];

    /// <summary>The broker whose intact replica rules out losses in the partition, or null.</summary>
    public BrokerId? IntactOn(PartitionId id) =>
        _outcomes.Find(each => plan.Image.FindPartition(id)!.Replicas.Contains(each.Broker)) is { } first
        && !first.WithGaps.Contains(id) ? first.Broker : null;

    /// <summary>Whether the replica that this broker wrote earlier may have other gaps than it must have now.</summary>
    public bool MayHaveChanged(PartitionId id) => !IsCommitted && _proposed.ContainsKey(id);

    public async Task LoadAsync(CancellationToken cancellation)
    {
        // The outcomes come first, so that every proposal that they refer to is found.
        while (await store.GetAsync(NextOutcome, cancellation) is { Status: not StoreStatus.NotFound } found)
        {
            using BinaryReader reader = Unseal(found.OrThrow(), NextOutcome);
            _outcomes.Add(new(new BrokerId(reader.ReadInt32()), [.. reader.ReadList(reader.ReadPartitionId)]));
        }

        foreach (ObjectInfo each in (await store.ListAllAsync($"{_folder}/lost/", cancellation)).OrThrow())
            await ReadAsync(each.Key, cancellation);
    }

    /// <param name="losses">Those of one partition.</param>
    public async Task AddAsync(ImmutableArray<RestoreLoss> losses, CancellationToken cancellation)
    {
        PartitionId id = losses[0].Partition;
        string key = $"{_folder}/lost/{id.Topic.Value:N}-{id.Index}";
        await TryCreateAsync(key, writer => writer.WriteList(losses, loss => loss.Write(writer)), cancellation);
        await ReadAsync(key, cancellation);
    }

    /// <summary>Makes this broker's replicas final. False if some must be written again first.</summary>
    public async Task<bool> TryCommitAsync(CancellationToken cancellation)
    {
        PartitionId[] written = [.. WithGaps()];
        do
        {
            await LoadAsync(cancellation);
            if (!written.SequenceEqual(WithGaps()))
                return false;
        }
        while (!IsCommitted && !await TryCreateAsync(NextOutcome, Write, cancellation));
        return true;

        IEnumerable<PartitionId> WithGaps() =>
            plan.ReplicasOn(self).Select(each => each.Id).Where(id => !Of(id).IsEmpty);

        void Write(BinaryWriter writer)
        {
            writer.Write(self.Value);
            writer.WriteList(written, writer.WritePartitionId);
        }
    }

    private async Task<bool> TryCreateAsync(string key, Action<BinaryWriter> write, CancellationToken cancellation)
    {
        StoreResult result = await store.CreateAsync(key, BinaryFields.Seal(write), cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            result.ThrowIfFailed();
        return result.IsOk;
    }

    private async Task ReadAsync(string key, CancellationToken cancellation)
    {
        using BinaryReader reader = Unseal((await store.GetAsync(key, cancellation)).OrThrow(), key);
        ImmutableArray<RestoreLoss> losses = reader.ReadList(() => RestoreLoss.Read(reader));
        _proposed[losses[0].Partition] = losses;
    }

    private BinaryReader Unseal(byte[] bytes, string key) => BinaryFields.Unseal(bytes, key)
        ?? throw new BackupException($"{store.Url}/{key} is corrupt. Restore all brokers again, with --force.");

    private sealed record Outcome(BrokerId Broker, HashSet<PartitionId> WithGaps);
}
